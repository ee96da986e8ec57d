// The help text of the lab's command line.
import { defaultLabName } from './locations.ts';

export const usage = `Usage: npm run lab -- COMMAND [--name NAME]

A Kubernetes cluster on this machine, used by the tests and the demo, and to try one's own agents on.

  up                      start it and wait until it works; says so when it is up already
    --control-plane-only  without a node: no pods run, no root needed
    --context NAME        start nothing; use that context of your own kubeconfig
  ready                   start it if needed, and give it what "rossoctl init" expects of a cluster: a registry, the base images,
                          Keycloak's image and a storage class. Prints variables for: eval "$(npm run -s lab -- ready)"
    --pulumi              with the lab's Pulumi on the PATH too, and a state that goes with the lab
  down                    end it and remove everything it made
  status                  show what runs
  kubectl …               run the built kubectl against it
  pulumi …                run the built Pulumi against it, with a state that goes with the lab
  load FILE.tar           import an image archive into its node
  python-image FOLDER TAG build an image of the Python program in FOLDER, with the packages of its requirements.txt, and load
                          it. Needs no Docker. The image runs "python main.py" in a copy of FOLDER, without its dotfiles
  curl …                  run curl inside of it, where http://SERVICE.NAMESPACE.svc:PORT/ is reached
  token AUDIENCE          print a user's token for an agent, from a Keycloak that runs beside the lab and is started if needed.
                          AUDIENCE is the CLIENT-ID that "rossoctl status" shows, or one of the agent's allowedAudiences
    --user NAME           the user, who is created if needed (default alice)
    --lifetime TIME       such as 30s, 5m or 2h (default 1h, at most 10h). The token can be exchanged for all of that time,
                          because the lab's sessions may be idle for 10 hours. By default Keycloak ends an idle session after
                          30 minutes, and then refuses to exchange its tokens even if they have not expired
  keycloak                show the addresses of that Keycloak, its users and passwords, and how a browser reaches it
  prepare-realm …         run "rossoctl prepare-realm" as the administrator of that Keycloak
  trace [ID]              print the trace with this id, or the five newest, from a Jaeger that runs beside the lab and is
                          started if needed
  svid NAMESPACE/ACCOUNT FOLDER
                          write svid.pem, svid_key.pem and bundle.crt there, by which that agent's card can be signed and
                          verified; good for a day
  build                   only build the binaries this user can run (a node needs root on Linux)
    --spire               a SPIRE server and agent instead; needs a C compiler
    --pulumi              the Pulumi CLI and its Kubernetes provider instead
    --keycloak            a Keycloak instead; needs Maven, unzip and Java 17
    --jaeger              a Jaeger instead
    --browser             Debian's Chromium instead, unless the machine has one
    --python              the Python packages of examples/python instead

  --name NAME             which lab; several run side by side. Without it "up" and "ready" mean "${defaultLabName}",
                          and any other command means that one or else the only lab there is
  --help                  show this text
`;
