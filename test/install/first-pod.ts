import type { Container } from '../lab/container.ts'
import { until } from '../lab/until.ts'

/** Writes a line into its volume at each start, and prints all of them. */
const pod = `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: notes }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } }
---
apiVersion: v1
kind: Pod
metadata: { name: writer }
spec:
  terminationGracePeriodSeconds: 0
  volumes: [{ name: notes, persistentVolumeClaim: { claimName: notes } }]
  containers:
    - name: main
      image: skein.local/busybox:1
      command: [sh, -c, 'echo started >> /notes/file && cat /notes/file && exec sleep 86400']
      volumeMounts: [{ name: notes, mountPath: /notes }]
`

/** A busy machine may take long: what is waited for is there or never comes. */
const patienceMs = 300_000

/** What a person does with a fresh installation: looks, starts the service, and runs a pod. Gives the pod's output. */
export async function runFirstPod(container: Container, { isAtTerminal = false } = {}): Promise<string> {
  const { exitCode, stdout, stderr } = await container.run(['skein', 'check'], { timeoutMs: patienceMs })
  if (exitCode !== 0) throw new Error(`skein check ended with ${exitCode}:\n${stdout}${stderr}`)
  const install = isAtTerminal ? ['script', '-qec', 'skein install', '/dev/null'] : ['skein', 'install', '--wait']
  await container.output(install, { timeoutMs: patienceMs })
  await container.output(['test', '-s', '/root/skein-recovery-key'])
  await container.output(['skein', 'status'])
  await container.output(['sh', '-c', 'mkdir -p ~/.kube && skein kubeconfig > ~/.kube/config'])
  await container.output(['kubectl', 'apply', '--filename=-'], { stdin: pod, timeoutMs: patienceMs })
  const wait = ['kubectl', 'wait', '--for=condition=Ready', 'pod/writer', `--timeout=${patienceMs / 1000}s`]
  await container.output(wait, { timeoutMs: patienceMs })
  return container.output(['kubectl', 'logs', 'writer'])
}

export async function nodeReady(container: Container, ...flags: string[]): Promise<void> {
  const isReady = async () => (await container.run(['skein', 'status', ...flags])).exitCode === 0
  await until('every part of the node is ready', isReady, patienceMs)
}
