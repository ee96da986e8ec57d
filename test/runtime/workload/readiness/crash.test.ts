/** Crash-looping containers: when they count as such, and how their termination is reported. */

import { at, container, ended, expectTroubles, running, waiting } from '../pod-troubles.ts';

const logs = 'See the log of its last run: kubectl logs weather-1 -n team1 -c agent --previous';
const describe = 'kubectl describe pod weather-1 -n team1';

/** The sidecar's output with the 12 MiB of heap that it gets from a limit of 40Mi, without some frames. */
const heapFull = `FATAL ERROR: Reached heap limit Allocation failed - JavaScript heap out of memory
----- Native stack trace -----

 1: 0x841e50  [node]
 2: 0x8420bd node::OOMErrorHandler(char const*, v8::OOMDetails const&) [node]
 8: 0x1ae3a76  [node]
`;

expectTroubles([
  {
    what: 'a first end is none',
    status: { containerStatuses: [container(ended(1, [1, 2]))] },
    says: [
      `NotReady 60: container agent has ended: exit code 1. See its log: kubectl logs weather-1 -n team1 -c agent`,
    ],
  },
  {
    what: 'it crashes repeatedly, and is in back-off',
    status: {
      containerStatuses: [
        { ...waiting('CrashLoopBackOff', 'back-off 10s'), restartCount: 1, lastState: ended(1, [1, 2]) },
      ],
    },
    says: [`CrashLooping 0: container agent keeps crashing: exit code 1. ${logs}`],
  },
  {
    what: 'the same, running and ready for the moment: until it has lasted twice as long as before',
    status: {
      phase: 'Running',
      conditions: [{ type: 'Ready', status: 'True' }],
      containerStatuses: [
        container(running(at(100)), {
          ready: true,
          restartCount: 3,
          lastState: ended(1, [50, 70], { message: 'mine' }),
        }),
      ],
    },
    says: [
      `CrashLooping 0 140: container agent has been running since ${at(100)}, but crashed repeatedly before that: exit code 1. ${logs}`,
    ],
  },
  {
    what: 'the same, and not ready either',
    status: {
      containerStatuses: [container(running(at(100)), { restartCount: 3, lastState: ended(1, [50, 70]) })],
    },
    says: [
      `CrashLooping 0 140: container agent keeps crashing: exit code 1. ${logs}`,
      `NotReady 60: container agent runs and is not ready: its readiness probe fails. See the probe's result: ${describe}`,
    ],
  },
  {
    what: 'started again after a long run: no loop',
    status: {
      phase: 'Running',
      conditions: [{ type: 'Ready', status: 'True' }],
      containerStatuses: [
        container(running(at(9_000)), { ready: true, restartCount: 7, lastState: ended(137, [0, 8_999]) }),
      ],
    },
    says: [],
  },
  {
    what: 'out of memory',
    status: {
      containerStatuses: [
        {
          ...waiting('CrashLoopBackOff'),
          restartCount: 2,
          lastState: ended(137, [1, 2], { reason: 'OOMKilled' }),
        },
      ],
    },
    says: [
      'CrashLooping 0: container agent keeps crashing: it needs more memory than its limit allows (OOMKilled). Raise its resources.limits.memory.',
    ],
  },
  {
    what: 'the sidecar’s heap is full, as Node reports it',
    status: {
      initContainerStatuses: [
        {
          ...waiting('CrashLoopBackOff'),
          name: 'envoy-proxy',
          restartCount: 2,
          lastState: ended(139, [1, 2], { message: heapFull }),
        },
      ],
    },
    says: [
      'CrashLooping 0: container envoy-proxy keeps crashing: it needs more memory than its limit allows (Node ran out of heap). Raise resources.envoyProxy of the configuration, or sidecarResources of the AgentRuntime.',
    ],
  },
  {
    what: 'a program that the image does not have',
    status: {
      containerStatuses: [
        {
          ...waiting('CrashLoopBackOff'),
          restartCount: 2,
          lastState: {
            terminated: {
              exitCode: 128,
              reason: 'StartError',
              message: 'exec: "agnet": executable file not found in $PATH',
              startedAt: '1970-01-01T00:00:00Z',
              finishedAt: at(2),
            },
          },
        },
      ],
    },
    says: [
      `CrashLooping 0: container agent keeps crashing: exit code 128, exec: "agnet": executable file not found in $PATH. ${logs}`,
    ],
  },
  {
    what: 'our own container: the end of its log',
    status: {
      initContainerStatuses: [
        {
          ...waiting('CrashLoopBackOff'),
          name: 'proxy-init',
          restartCount: 1,
          lastState: ended(1, [1, 2], {
            message:
              'ated":1}\n{"level":"error","name":"proxy-init","code":"CAPTURE_FAILED","msg":"traffic not captured: the lock is held by \\"x\\""}\n',
          }),
        },
      ],
    },
    says: [
      'CrashLooping 0: container proxy-init keeps crashing: exit code 1, traffic not captured: the lock is held by "x". See the log of its last run: kubectl logs weather-1 -n team1 -c proxy-init --previous',
    ],
  },
]);
