name: minos
description: Tests your system under faults, and repeats its regressions; red for a violation, an unknown verdict or an error. It has no default system.
inputs:
  compose:
    description: The compose file that starts your system.
    default: ""
  client:
    description: The command of your client, e.g. "python client.py".
    default: ""
  plan:
    description: A plan file that names your system. The other inputs override it.
    default: ""
  run:
    description: Further arguments for `minos run`, e.g. "--time-limit 30s --set READS=consistent" or "--system ./system.mts".
    default: ""
  seeds:
    description: Makes a campaign of these seeds instead of one run, e.g. "1..5".
    default: ""
  hunt:
    description: Arguments for `minos hunt`, e.g. "--budget 5m". Unless they name a system, the hunt takes the inputs compose and client, or else your minos.yaml.
    default: ""
  regressions:
    description: The folder of regressions; empty for none. The default folder need not exist.
    default: regressions
  budget:
    description: Time for the regressions; what would not end within it is not begun, and told. Empty for no limit.
    default: ""
  results:
    description: The results folder, where runs and reports go. Upload it without the nodes' own files, as examples/workflows/pull-request.yml does.
    default: results
  working-directory:
    description: The folder of your minos.yaml, from the root of the repository. The paths of the other inputs begin there.
    default: .
  minos:
    description: The command.
    default: npx --no-install minos
outputs:
  exit-code:
    description: 0 all hold, 1 a violation, 2 something is unknown, 254 bad usage, 255 a crash.
    value: ${{ steps.minos.outputs.exit-code }}
  junit:
    description: A pattern for the JUnit files, one for each part.
    value: ${{ steps.minos.outputs.junit }}
  sarif:
    description: The folder of the SARIF files.
    value: ${{ steps.minos.outputs.sarif }}
runs:
  using: composite
  steps:
    - id: minos
      shell: bash
      # Inputs come as variables and never as text of the script: nothing in them is run.
      env:
        MINOS_ACTION_COMPOSE: ${{ inputs.compose }}
        MINOS_ACTION_CLIENT: ${{ inputs.client }}
        MINOS_ACTION_PLAN: ${{ inputs.plan }}
        MINOS_ACTION_SEEDS: ${{ inputs.seeds }}
        MINOS_ACTION_REGRESSIONS: ${{ inputs.regressions }}
        MINOS_ACTION_BUDGET: ${{ inputs.budget }}
        MINOS_ACTION_HUNT: ${{ inputs.hunt }}
        MINOS_ACTION_RUN: ${{ inputs.run }}
        MINOS_ACTION_RESULTS: ${{ inputs.results }}
        MINOS_ACTION_FOLDER: ${{ inputs.working-directory }}
        MINOS_ACTION_COMMAND: ${{ inputs.minos }}
      run: |
        # What the action does: regressions, a search in simulation, real runs; each that is asked for, whatever the one before found. Its exit
        # code is the worst: a violation before a crash or bad usage before unknown. Arguments are split at white space and given on as they are.
        # GitHub ends a step at the first failure; here all parts run.
        set +e -uo pipefail

        refuse() {
          echo "::error title=minos::$1"
          printf '### minos\n\n**Nothing was tested:** %s\n' "$1" >>"${GITHUB_STEP_SUMMARY:-/dev/null}"
          echo "exit-code=254" >>"${GITHUB_OUTPUT:-/dev/null}"
          exit 254
        }

        folder=${MINOS_ACTION_FOLDER:-.}
        results=${MINOS_ACTION_RESULTS:-results}
        regressions=${MINOS_ACTION_REGRESSIONS:-}
        budget=${MINOS_ACTION_BUDGET:-}
        # A line break would begin another output or a command of GitHub's.
        if [[ $folder$results$regressions$budget == *[[:cntrl:]]* ]]; then
          refuse "write each of the inputs working-directory, results, regressions and budget on one line, without a line break at its end"
        fi
        CDPATH= cd -- "$folder" || refuse "the input working-directory names no folder"
        reports=$results/reports
        mkdir -p -- "$reports"
        rm -f -- "$reports"/{ci,hunt,run,campaign}.{junit.xml,sarif}
        IFS=$' \t\r\n'
        read -d '' -ra minos <<<"${MINOS_ACTION_COMMAND:-npx --no-install minos}"
        read -d '' -ra hunt_args <<<"${MINOS_ACTION_HUNT:-}"
        read -d '' -ra run_args <<<"${MINOS_ACTION_RUN:-}"

        # An input is one argument, whatever it holds. Only the white space around it goes.
        add_input() {
          local value
          read -d '' -r value <<<"$2"
          if [ -n "$value" ]; then run_args+=("$1" "$value"); fi
        }
        add_input --plan "${MINOS_ACTION_PLAN:-}"
        system_start=${#run_args[@]}
        add_input --compose "${MINOS_ACTION_COMPOSE:-}"
        add_input --client "${MINOS_ACTION_CLIENT:-}"
        system_args=("${run_args[@]:system_start}")
        add_input --seed "${MINOS_ACTION_SEEDS:-}"

        hunt_lacks_system() {
          [ ${#hunt_args[@]} -gt 0 ] && [[ ! " ${hunt_args[*]}" =~ \ --(system|compose|kubernetes|client|program)[\ =] ]]
        }
        # Such a hunt takes the system of the inputs. It replaces the run, unless another input asks for one.
        if hunt_lacks_system; then
          hunt_args+=("${system_args[@]}")
          if [ ${#run_args[@]} -eq ${#system_args[@]} ]; then run_args=(); fi
        fi
        if [ "$regressions" = regressions ] && [ ! -e regressions ] && [ ! -L regressions ]; then regressions=; fi

        if [ -z "$regressions" ] && [ ${#hunt_args[@]} -eq 0 ] && [ ${#run_args[@]} -eq 0 ]; then
          refuse 'nothing names a system to test. Under "with", write "hunt: --budget 5m" if you have a minos.yaml, or "compose: docker-compose.yml" and "client: python client.py", or "plan: plan.yaml" (docs/ci.md)'
        fi
        if hunt_lacks_system && [ ! -e minos.yaml ]; then
          refuse 'the input hunt names no system to test. Commit the minos.yaml that minos init writes, or give the inputs compose and client, or add --system or --program to it, or remove the input (docs/ci.md)'
        fi
        worst=0

        # 1 (violation) > 255, 254 and anything unheard of (crash) > 2 (unknown) > 0
        rank() {
          case $1 in
            0) echo 0 ;;
            2) echo 1 ;;
            1) echo 3 ;;
            *) echo 2 ;;
          esac
        }

        note() {
          if [ "$(rank "$1")" -gt "$(rank "$worst")" ]; then worst=$1; fi
        }

        # A command can end with 0 and test nothing, as with --help. It then leaves no results.
        require_results() {
          if [ -e "$reports/$1.junit.xml" ] || [ -e "$reports/$1.sarif" ]; then return; fi
          echo "::error title=minos $1::it ended without a verdict, so nothing was tested; check the inputs run, hunt and minos"
          note 254
        }

        # Minos writes the job's summary itself. What a system answered must begin no command of GitHub's, so commands are stopped meanwhile.
        perform() {
          local part=$1 code=0 token said
          shift
          token=minos-$RANDOM$RANDOM$RANDOM
          echo "::group::minos $part"
          echo "::stop-commands::$token"
          "${minos[@]}" "$part" --junit "$reports/$part.junit.xml" --sarif "$reports/$part.sarif" "$@" --results "$results" |
            tee "$results/$part.txt" || code=${PIPESTATUS[0]}
          echo "::$token::"
          echo "::endgroup::"
          note "$code"
          if [ "$code" -ne 0 ]; then
            said=$(head -n 12 "$results/$part.txt" | tr -d '\r' | sed 's/%/%25/g; s/^/%0A/' | tr -d '\n')
            echo "::error title=minos $part::exit code $code; see the job's summary and the folder $results$said"
          else
            require_results "$part"
          fi
        }

        if [ -n "$regressions" ]; then
          "${minos[@]}" ci --junit "$reports/ci.junit.xml" --sarif "$reports/ci.sarif" --regressions "$regressions" \
            ${budget:+--budget "$budget"} --results "$results"
          code=$?
          if [ "$code" -eq 0 ]; then require_results ci; else note "$code"; fi
        fi
        if [ ${#hunt_args[@]} -gt 0 ]; then perform hunt "${hunt_args[@]}"; fi
        if [ ${#run_args[@]} -gt 0 ]; then
          if [[ ${MINOS_ACTION_SEEDS:-} == *[![:space:]]* ]]; then part=campaign; else part=run; fi
          perform "$part" --require-system "${run_args[@]}"
        fi

        # Later steps begin at the root of the repository.
        if [[ $folder != . && $reports != /* ]]; then reports=${folder%/}/$reports; fi
        if [ -n "${GITHUB_OUTPUT:-}" ]; then
          { echo "exit-code=$worst"; echo "junit=$reports/*.junit.xml"; echo "sarif=$reports"; } >>"$GITHUB_OUTPUT"
        fi
        exit "$worst"
