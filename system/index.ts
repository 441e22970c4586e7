// The systems under test that ship with Minos, one folder each.
export * from "./store/index.js";
export * from "./common/entry.js";
export * from "./common/install/install.js";
export * from "./common/releases.js";
export { warningOfStep } from "./common/upgrade-path.js";
export { Channel as EtcdChannel } from "./etcd/grpc/channel.js";
export * as etcdFields from "./etcd/grpc/fields.js";
export * from "./faults.js";
export { catalogue } from "./catalogue.js";
