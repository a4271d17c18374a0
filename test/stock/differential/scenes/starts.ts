/** From the kubelet's admission, SyncPod, startContainer and getPhase. */
import { configmaps } from '../../../../api/schema/generated/resources.ts'
import type { Container, PodSpec } from '../../../../api/schema/generated/types/core-v1.ts'
import { hasEnded } from '../facts.ts'
import type { Scenes } from '../play.ts'
import { box, idler, runs, sidecar } from '../scripts.ts'
import type { Scene } from '../stage.ts'

const ends =
  (main: Container, spec: Partial<PodSpec> = {}): Scene =>
  async (s) => {
    await s.create({ restartPolicy: 'Never', containers: [main], ...spec })
    await s.observe(hasEnded)
  }

const waits =
  (rest: Partial<Container>): Scene =>
  async (s) => {
    await s.create({ containers: [idler(rest)] })
    await s.observeWaiting()
    await s.observe(() => true)
  }

const leavesMessage =
  (script: string, rest: Partial<Container> = {}): Scene =>
  async (s) => {
    await ends(box(script, { terminationMessagePolicy: 'FallbackToLogsOnError', ...rest }))(s)
    const message = s.status()?.state?.terminated?.message ?? ''
    s.facts.message = `${message.length} characters, ending with ${JSON.stringify(message.slice(-12))}`
  }

const recoversFrom =
  (method: string, restartPolicy = 'Always'): Scene =>
  async (s) => {
    const fault = s.break(method, 1)
    await s.create({ restartPolicy, containers: [idler()] })
    await s.until((pod) => fault.count() > 0 && (hasEnded(pod) || s.events.some(({ type }) => type === 'Warning')))
    fault.heal()
    await s.observe((pod) => runs(s)(pod) || hasEnded(pod))
  }

const failsOnce = 'begin; [ $run = 0 ] && exit 42'

export const startScenes: Scenes = {
  'the command is missing': ends(idler({ command: ['curl'] })),
  'the working directory is a file': ends(idler({ workingDir: '/etc/passwd' })),
  'an init container fails under Never': ends(idler(), { initContainers: [box('exit 3', { name: 'init' })] }),
  'an init container fails beside a sidecar': ends(idler(), {
    initContainers: [sidecar(), box('until grep -q side /j/journal; do sleep 0.3; done; exit 3', { name: 'init' })],
  }),
  'a sysctl is not allowed': ends(idler(), {
    hostNetwork: false,
    securityContext: { sysctls: [{ name: 'net.core.somaxconn', value: '1024' }] },
  }),
  'a pod requests more CPU than the node has': ends(idler({ resources: { requests: { cpu: '9999' } } })),
  'a pod is for another operating system': ends(idler(), { os: { name: 'windows' } }),
  'a pod selects another node': async (s) => {
    await s.create({ nodeSelector: { disk: 'tape' }, containers: [idler()] })
    await s.observe((pod) => hasEnded(pod) || runs(s)(pod))
  },
  'a host port is taken': async (s) => {
    const containers = [idler({ ports: [{ containerPort: 8099, hostPort: 8099 }] })]
    await s.create({ containers }, 'first')
    await s.until(() => s.said('main run 1'), 'first')
    await ends(containers[0]!)(s)
  },
  'runAsNonRoot meets an image that runs as root': waits({ securityContext: { runAsNonRoot: true } }),
  'the Secret of a variable is missing': waits({ envFrom: [{ secretRef: { name: 'absent' } }] }),
  'a seccomp profile is missing': waits({
    securityContext: { seccompProfile: { type: 'Localhost', localhostProfile: 'absent.json' } },
  }),
  'the ConfigMap of a variable comes late': async (s) => {
    const env = [{ name: 'A', valueFrom: { configMapKeyRef: { name: 'late', key: 'a' } } }]
    await s.create({ containers: [box('say $A; begin; idle', { env })] })
    await s.observeWaiting()
    await s.node.client.resource(configmaps, s.namespace).create({ metadata: { name: 'late' }, data: { a: 'value' } })
    await s.observe(runs(s))
  },
  'a pod has too many name servers': async (s) => {
    const dnsConfig = { nameservers: ['127.0.0.2', '127.0.0.3', '127.0.0.4'] }
    await s.create({ dnsConfig, containers: [box('say $(grep nameserver /etc/resolv.conf); begin; idle')] })
    await s.observe(runs(s))
  },
  'the runtime fails to create a sandbox': recoversFrom('RunPodSandbox', 'Never'),
  'the runtime fails to create a container': recoversFrom('CreateContainer', 'Never'),
  'the runtime fails to start a container': recoversFrom('StartContainer', 'Never'),
  'a container fails once under OnFailure': ends(box(`${failsOnce}; true`), { restartPolicy: 'OnFailure' }),
  'a restart rule matches under Never': ends(
    box(`${failsOnce}; exit 1`, {
      restartPolicy: 'Never',
      restartPolicyRules: [{ action: 'Restart', exitCodes: { operator: 'In', values: [42] } }],
    }),
  ),
  'an init container fails once': async (s) => {
    await s.create({ initContainers: [box(`${failsOnce}; true`, { name: 'init' })], containers: [idler()] })
    await s.observe(runs(s))
  },
  'one of two containers fails under Never': async (s) => {
    await s.create({ restartPolicy: 'Never', containers: [idler(), box('exit 1', { name: 'other' })] })
    await s.observe(() => s.said('main run 1') && s.status('other')?.state?.terminated)
  },
  'a termination message is too long': leavesMessage('seq 2000 > /dev/termination-log; exit 1'),
  'the log stands in for a termination message': leavesMessage('seq 200; printf end; sleep 1; exit 1'),
  'a long log stands in for a termination message': leavesMessage('seq -s " " 9000; sleep 1; exit 1'),
  'the log of a successful container is no termination message': leavesMessage('echo done'),
}

export const slowStartScenes: Scenes = {
  'a container exceeds its memory limit': ends(
    box('exec dd if=/dev/zero of=/dev/null bs=200M', { resources: { limits: { memory: '32Mi' } } }),
  ),
  'a container crashes twice': async (s) => {
    await s.create({ containers: [box('begin; [ $run -lt 2 ] && exit 1; idle')] })
    await s.observe(runs(s, 3))
  },
}
