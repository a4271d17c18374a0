import type { Facts } from './facts.ts'
import recorded from './kubelet.json'
import type { Results } from './play.ts'

export const kubeletResults: Results = recorded

const running = 'ContainersReady Initialized PodReadyToStartContainers Ready'
const failed = '!ContainersReady:PodFailed !PodReadyToStartContainers:PodSandboxNotReady !Ready:PodFailed Initialized'
const completed = `${failed.replaceAll('PodFailed', 'PodCompleted')}:PodCompleted`
const succeeded = { phase: 'Succeeded', conditions: completed, main: 'Completed(0)' }
const restarted = {
  phase: 'Running',
  conditions: running,
  main: 'running, started, ready, 1 restarts, last Completed(0)',
}
const deleted = { condition: undefined, phase: 'Failed', conditions: failed }
const directories = (...paths: string[]): Facts => Object.fromEntries(paths.map((path) => [path, '0:0 755']))

/**
 * The facts in which Skein differs from the kubelet on purpose, by scene. They are grouped by the rows of the table in
 * docs/reference/kubernetes.md, which gives the reasons.
 */
export const differences: Record<string, Record<string, Partial<Facts>>> = {
  'A container under `OnFailure` exits with 0 when a failed `postStart` hook or a dead sandbox stops it': {
    'the sandbox dies under OnFailure': {
      ...restarted,
      journal: 'init run 1; init run 2; main run 1; main TERM; main run 2',
    },
    'a postStart command fails once under OnFailure, and the container exits with 0': {
      ...restarted,
      journal: 'main run 1; main TERM; main run 2',
    },
  },
  'The runtime fails to stop a container': {
    'the runtime fails to stop a container': { ...succeeded, journal: 'main run 1; main TERM' },
  },
  'The runtime fails before it starts a container': {
    'the runtime fails to start a container': { main: 'running, started, ready' },
  },
  'A pod is deleted while a pull or a `postStart` hook hangs': {
    'a pull hangs, and the pod is deleted': deleted,
    'a pod is deleted during its postStart hook': {
      condition: undefined,
      ...succeeded,
      events: 'main:Created main:Killing main:Pulled main:Started',
      journal: 'main run 1; main postStart; main preStop; main TERM',
    },
  },
  'A second deletion has a shorter grace period': {
    'a second deletion shortens the grace period': { ...deleted, main: 'Error(137)' },
  },
  'A `postStart` hook is running': {
    'a postStart hook holds back probes and the next container': { 'during proxy': 'running' },
  },
  'A pod is rejected or deleted before its containers start': {
    'a sysctl is not allowed': { conditions: failed },
    'a pod requests more CPU than the node has': { conditions: failed },
    'a pod is for another operating system': { conditions: failed },
    'a host port is taken': { conditions: failed },
    'the node is short of memory': { 'late conditions': failed },
    'a pod is deleted during an init container': { conditions: failed },
    'a pod is deleted before its container could be created': {
      conditions: failed,
      main: 'CreateContainerConfigError',
    },
  },
  'A pod has a `nodeName` that its `nodeSelector` does not match': {
    'a pod selects another node': {
      phase: 'Running',
      conditions: running,
      main: 'running, started, ready',
      events: 'main:Created main:Pulled main:Started',
      warnings: '',
      journal: 'main run 1',
    },
  },
  'A rolling update shares a `local` volume with the old pod': {
    'a rolling update keeps fsGroup': {
      journal: 'first run 1; main /v 0:1000 2775; main /v/key 0:1000 660; main run 1',
    },
    'a rolling update changes fsGroup': {
      warnings: '',
      journal: 'first run 1; main /v 0:2000 2775; main /v/key 0:2000 660; main run 1',
    },
  },
  'Directories of ConfigMap, Secret, downward API and projected volumes': {
    'owners and modes without fsGroup': directories('/config', '/secret', '/down', '/all'),
    'owners and modes with fsGroup': directories(
      '/config',
      '/secret',
      '/down',
      '/all',
      '/config/dir',
      '/secret/..data',
    ),
    'a subPath names a key that the ConfigMap lacks': { journal: 'main /v 0:0 755; main run 1' },
  },
}

const byScene: Record<string, Partial<Facts>> = Object.assign({}, ...Object.values(differences))

/** The kubelet's results with the listed differences. */
export const skeinResults: Results = Object.fromEntries(
  Object.entries(kubeletResults).map(([title, facts]) => [
    title,
    JSON.parse(JSON.stringify({ ...facts, ...byScene[title] })),
  ]),
)
