/** From the kubelet's pod workers, killContainer, TerminatePod and computePodActions. */
import { hasEnded } from '../facts.ts'
import type { Scenes } from '../play.ts'
import { box, hook, idler, runs, sidecar } from '../scripts.ts'
import type { Scene } from '../stage.ts'

const stubborn = 'begin :; idle'
/** Needs more time than the 2 s that every container gets. */
const slowToStop = 'begin "sleep 4; exit 0"; idle'

const deleted =
  (script: string, gracePeriodSeconds?: number): Scene =>
  async (s) => {
    await s.create({ containers: [box(script)] })
    await s.until(runs(s))
    await s.observeDeletion(gracePeriodSeconds)
  }

const losesSandbox =
  (restartPolicy: string): Scene =>
  async (s) => {
    const initContainers = [box('begin', { name: 'init' })]
    await s.create({ restartPolicy, hostNetwork: false, initContainers, containers: [idler()] })
    await s.until(runs(s))
    await s.killSandbox()
    await s.observe((pod) => runs(s, 2)(pod) || hasEnded(pod))
  }

const deletedDespite =
  (method: string): Scene =>
  async (s) => {
    await s.create({ containers: [idler()] })
    await s.until(runs(s))
    const fault = s.break(method, 1)
    await s.pods.delete('pod')
    await s.until(() => fault.count() > 0)
    fault.heal()
    await s.observe(() => s.gone.has('pod'))
  }

export const stopScenes: Scenes = {
  'a deleted container takes its time': deleted(slowToStop),
  'a deleted container exits with an error': deleted('begin "exit 143"; idle'),
  'a deleted container ignores SIGTERM': deleted(stubborn, 2),
  'a second deletion shortens the grace period': async (s) => {
    await s.create({ containers: [box('begin "trap : TERM"; idle')] })
    await s.until(runs(s))
    await s.pods.delete('pod')
    await s.until(() => s.said('main TERM'))
    await s.observeDeletion(1)
  },
  'a pod is deleted by force': async (s) => {
    await s.create({
      containers: [box('begin "say stopped; exit 0"; idle', { lifecycle: { preStop: { sleep: { seconds: 0 } } } })],
    })
    await s.until(runs(s))
    await s.pods.delete('pod', { gracePeriodSeconds: 0 })
    await s.until(() => s.said('main stopped'))
    s.facts.journal = s.journal.join('; ')
  },
  'sidecars stop last, in reverse order': async (s) => {
    const after = (name: string) => `begin "[ -e /j/${name} ] || say early; sleep 1; touch /j/$me; exit 0"; idle`
    const initContainers = [sidecar(after('side'), { name: 'first' }), sidecar(after('main'))]
    await s.create({ initContainers, containers: [box(after('journal'))] })
    await s.until((pod) => runs(s)(pod) && s.journal.length === 3)
    await s.observeDeletion()
  },
  'the main container uses up the grace period of a sidecar': async (s) => {
    await s.create({ initContainers: [sidecar(stubborn)], containers: [box(stubborn)] })
    await s.until((pod) => runs(s)(pod) && s.said('side run 1'))
    await s.observeDeletion(2)
  },
  'a sidecar fails when its job is done': async (s) => {
    const main = box('until grep -q side /j/journal; do sleep 0.3; done')
    await s.create({ restartPolicy: 'Never', initContainers: [sidecar('begin "exit 1"; idle')], containers: [main] })
    await s.observe(hasEnded)
  },
  'a pod is deleted during an init container': async (s) => {
    await s.create({ initContainers: [idler({ name: 'init' })], containers: [idler()] })
    await s.until(() => s.said('init run 1') && s.status('init')?.state?.running)
    await s.observeDeletion()
  },
  'a pod is deleted before its container could be created': async (s) => {
    await s.create({ containers: [idler({ envFrom: [{ secretRef: { name: 'absent' } }] })] })
    await s.observeWaiting()
    await s.observeDeletion()
  },
  'the deadline of a pod passes': async (s) => {
    await s.create({ containers: [box(slowToStop, { lifecycle: { preStop: hook('say preStop') } })] })
    await s.until(runs(s))
    await s.patch({ spec: { activeDeadlineSeconds: 1 } })
    await s.observe((pod) => hasEnded(pod) && s.status()?.state?.terminated)
  },
  'the sandbox dies under Always': losesSandbox('Always'),
  'the sandbox dies under OnFailure': losesSandbox('OnFailure'),
  'the sandbox dies under Never': losesSandbox('Never'),
  'the sandbox dies during an init container under Never': async (s) => {
    await s.create({ restartPolicy: 'Never', initContainers: [idler({ name: 'init' })], containers: [idler()] })
    await s.until(() => s.said('init run 1') && s.status('init')?.state?.running)
    await s.killSandbox()
    await s.observe(() => s.status('init')?.state?.terminated)
  },
  'the runtime fails to stop a container': deletedDespite('StopContainer'),
  'the runtime fails to stop a sandbox': deletedDespite('StopPodSandbox'),
  'the runtime hangs while it stops a container': async (s) => {
    await s.create({ containers: [idler()] })
    await s.until(runs(s))
    const fault = s.break('StopContainer', 0)
    await s.pods.delete('pod')
    await s.observe(() => fault.count() > 0, 'hanging')
    fault.heal()
    await s.observe(() => s.gone.has('pod'))
  },
  'a pod is deleted while the runtime hangs in creating its sandbox': async (s) => {
    const fault = s.break('RunPodSandbox', 0)
    await s.create({ containers: [box('idle')] })
    await s.until(() => fault.count() > 0)
    await s.pods.delete('pod', { gracePeriodSeconds: 1 })
    await s.until((pod) => pod.metadata!.deletionTimestamp)
    fault.heal()
    await s.until(() => s.gone.has('pod'))
    s.facts.phase = s.history.get('pod')!.at(-1)!.status!.phase!
  },
}
