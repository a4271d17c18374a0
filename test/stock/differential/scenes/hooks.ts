/** From the kubelet's pkg/kubelet/lifecycle and kuberuntime_container.go. */
import { isReady } from '../../../../agent/worker/test/pod.ts'
import type { LifecycleHandler } from '../../../../api/schema/generated/types/core-v1.ts'
import { hasEnded } from '../facts.ts'
import type { Scenes } from '../play.ts'
import { box, closedPort, hook, httpProbe, idler, runs, sidecar } from '../scripts.ts'
import type { Scene, Stage } from '../stage.ts'

/** The kubelet knows no address for the hooks of a pod in the node's network. */
const host = '127.0.0.1'

/** A hook may begin before the container's shell has set up its trap. */
const afterBegin = 'until grep -q "^$me run" /j/journal; do sleep 0.3; done'

/** The container does not react to SIGTERM, so it does not matter how far it has come when the hook fails. */
const postStartFails =
  (handlerOf: (s: Stage) => LifecycleHandler): Scene =>
  async (s) => {
    const main = box('idle', { lifecycle: { postStart: handlerOf(s) } })
    await s.create({ restartPolicy: 'Never', terminationGracePeriodSeconds: 1, containers: [main] })
    await s.observe(hasEnded)
    s.facts['was ready'] = `${s.history.get('pod')!.some(isReady)}`
  }

const postStartPasses =
  (handlerOf: (s: Stage) => LifecycleHandler): Scene =>
  async (s) => {
    await s.create({ containers: [idler({ lifecycle: { postStart: handlerOf(s) } })] })
    await s.observe(runs(s))
  }

const deletedWith =
  (handlerOf: (s: Stage) => LifecycleHandler, gracePeriodSeconds?: number): Scene =>
  async (s) => {
    const script = gracePeriodSeconds ? 'begin :; idle' : undefined
    await s.create({ containers: [box(script, { lifecycle: { preStop: handlerOf(s) } })] })
    await s.until(runs(s))
    await s.observeDeletion(gracePeriodSeconds)
  }

export const hookScenes: Scenes = {
  'a postStart command fails': postStartFails(() => hook('exit 1')),
  'a postStart command is missing': postStartFails(() => ({ exec: { command: ['curl'] } })),
  'a postStart request is refused': postStartFails(() => ({ httpGet: { host, port: closedPort } })),
  'the runtime fails a postStart command': postStartFails((s) => {
    s.break('ExecSync', Infinity)
    return hook('true')
  }),
  'a postStart request gets status 500': postStartPasses((s) => ({ httpGet: { host, port: s.serve(() => 500).port } })),
  'a postStart request with HTTPS meets plain HTTP': postStartPasses((s) => ({
    httpGet: { host, port: s.serve(() => 200).port, scheme: 'HTTPS' },
  })),
  'a postStart command fails once under OnFailure, and the container exits with 0': async (s) => {
    const postStart = hook(`${afterBegin}; grep -q TERM /j/journal`)
    await s.create({ restartPolicy: 'OnFailure', containers: [idler({ lifecycle: { postStart } })] })
    await s.observe((pod) => runs(s, 2)(pod) || hasEnded(pod))
  },
  'a postStart hook holds back probes and the next container': async (s) => {
    const server = s.serve(() => 200)
    const postStart = hook(`${afterBegin}; say postStart; await go`, 'proxy')
    const proxy = idler({ name: 'proxy', lifecycle: { postStart }, startupProbe: httpProbe(server) })
    await s.create({ containers: [proxy, box('[ -e /j/go ] || say early; begin; idle')] })
    await s.observe(() => s.said('proxy postStart'), 'during')
    await Bun.sleep(2000)
    s.facts['probed during the hook'] = `${server.count() > 0}`
    s.write('go')
    await s.observe(runs(s))
  },
  'a pod is deleted during its postStart hook': async (s) => {
    const postStart = hook(`${afterBegin}; say postStart; await never`)
    await s.create({ containers: [idler({ lifecycle: { postStart, preStop: hook('say preStop') } })] })
    await s.until(() => s.said('main postStart'))
    await s.observeDeletion()
  },
  'a preStop command runs before SIGTERM': deletedWith(() => hook('sleep 1; say preStop')),
  'a preStop command fails': deletedWith(() => hook('say preStop; exit 1')),
  'a preStop request is refused': deletedWith(() => ({ httpGet: { host, port: closedPort } })),
  'a preStop request outlasts the grace period': async (s) => {
    await deletedWith(() => ({ httpGet: { host, port: s.serve(() => new Promise(() => {})).port } }), 3)(s)
    // The kubelet reports the hook's failure only in some runs.
    delete s.facts.warnings
  },
  'a preStop sleep outlasts the grace period': deletedWith(() => ({ sleep: { seconds: 500 } }), 3),
  'the runtime fails a preStop command': deletedWith((s) => {
    s.break('ExecSync', Infinity)
    return hook('say preStop')
  }),
  'a container that exits gets no preStop hook': async (s) => {
    await s.create({
      restartPolicy: 'Never',
      containers: [box('begin', { lifecycle: { preStop: hook('say preStop') } })],
    })
    await s.observe(hasEnded)
  },
  'the preStop hook of a sidecar runs while the main container stops': async (s) => {
    const side = sidecar(undefined, { lifecycle: { preStop: hook('say preStop', 'side') } })
    await s.create({ initContainers: [side], containers: [box('begin "await go; exit 0"; idle')] })
    await s.until((pod) => runs(s)(pod) && s.said('side run 1'))
    await s.pods.delete('pod')
    await s.observe(() => s.said('main TERM') && s.said('side preStop'), 'stopping')
    s.write('go')
    await s.observe(() => s.gone.has('pod'))
  },
}
