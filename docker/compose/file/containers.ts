// Lists each container that a run of a compose file starts, as a service with exactly one container.
//
// A file also starts containers that are no services: the steps of `pre_start`. Here they become jobs, for whose end
// their service waits. So all later code, which copies folders, asks for consents, and labels and removes containers,
// knows only services, and cannot overlook a step:
//
//   the user's file:   web (scale: 2, pre_start: [migrate, seed], depends_on: db)
//   the containers:    db  <--  web-pre_start-0  <--  web-pre_start-1  <--  web-1, web-2
//
// The hooks `post_start` and `pre_stop` run inside the container of their service. The entries of the top-level `jobs`
// wait for a command or a schedule, and no service can depend on one, so a run leaves them out.
import { mapValues, replicasOf, without, withSingleContainers, type Model, type Service, type Step } from "./model.js";

/** The field in which a step names the container whose volumes it shares. */
export const stepOfField = "x-minos-step-of";

/** Returns the project in which each container that a run starts is a service of its own. */
export function withAllContainers(original: Model): Model {
  const model = withSingleContainers(without(original, "jobs"));
  const services = { ...model.services };

  for (const [name, service] of Object.entries(original.services)) {
    const replicas = replicasOf(name, service);
    const defaultImage = `${original.name}-${name}`;

    for (const [index, step] of (service.pre_start ?? []).entries()) {
      // A step that runs once for the whole service sees the volumes of the first replica, and holds up all replicas.
      const groups = step.per_replica === true ? replicas.map((replica) => [replica]) : [replicas];
      for (const group of groups) {
        const [first] = group;
        if (first === undefined) continue;

        const stepName = `${step.per_replica === true ? first : name}-pre_start-${index}`;
        const dependencies = group.flatMap((replica) => Object.entries(services[replica]?.depends_on ?? {}));
        services[stepName] = {
          ...serviceOfStep(step, services[first] ?? {}, defaultImage),
          depends_on: Object.fromEntries(dependencies),
          [stepOfField]: first,
        };
        for (const replica of group) services[replica] = waitingFor(stepName, services[replica] ?? {});
      }
    }
  }
  return { ...model, services };
}

const waitingFor = (step: string, service: Service): Service => ({
  ...without(service, "pre_start"),
  depends_on: { ...service.depends_on, [step]: { condition: "service_completed_successfully" } },
});

/**
 * Completes a step with what it inherits in every release of Compose: the image, the variables, the mounts and the
 * networks of its service. Since 5.6, a step inherits all other fields too, and Compose prints those in the step.
 */
function serviceOfStep(step: Step, parent: Service, defaultImage: string): Service {
  const { image, build, secrets, configs, volumes_from: lenders, platform } = parent;
  const hasParentsImage = [undefined, image ?? defaultImage].includes(step.image);
  const ownMounts = step.volumes ?? [];
  const inheritedMounts = (parent.volumes ?? []).filter(({ target }) =>
    ownMounts.every((own) => own.target !== target),
  );
  const { network_mode: mode, networks } = (step.network_mode ?? step.networks) === undefined ? parent : step;

  const service = {
    secrets,
    configs,
    volumes_from: lenders,
    ...(hasParentsImage && { platform }),
    ...without(step, "per_replica", "mac_address"),
    ...(hasParentsImage && { image, build }),
    environment: { ...parent.environment, ...step.environment },
    volumes: [...inheritedMounts, ...ownMounts],
    network_mode: mode,
    // The names and the fixed addresses belong to the service, whose filter holds them while the step runs.
    networks: mode === undefined ? mapValues(networks, () => null) : {},
  };
  return Object.fromEntries(Object.entries(service).filter(([, value]) => value !== undefined));
}

/** Returns the notes that tell the user of the containers that a run leaves out. */
export const describeLeftOutJobs = ({ jobs = {} }: Model): readonly string[] =>
  Object.keys(jobs).map((name) => `the job ${name} does not run, because Minos starts only services`);
