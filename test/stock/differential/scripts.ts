/** The containers of scenes, and conditions on their pods. */
import { isReady } from '../../../agent/worker/test/pod.ts'
import type { Container, Pod, Probe } from '../../../api/schema/generated/types/core-v1.ts'
import type { Stage } from './stage.ts'

/**
 * `say` writes to the scene's journal. `begin` announces a run, after it has set up the reaction to SIGTERM, which is
 * to exit with 0 unless an argument says otherwise. `await` waits for a file that the scene or a container writes.
 */
export const shellLibrary = `
say() { echo "$me $*" >> /j/journal; }
await() { until [ -e /j/$1 ]; do sleep 0.3; done; }
idle() { while :; do sleep 9999 & wait; done; }
begin() { trap "say TERM; \${1-exit 0}" TERM; say run $((run + 1)); }
run=$(grep -c "^$me run" /j/journal)
`

export const command = (script: string, name = 'main'): string[] => ['sh', '-c', `me=${name}; . /j/library; ${script}`]

export const hook = (script: string, name = 'main') => ({ exec: { command: command(script, name) } })

/** In the script, `$run` is the number of earlier runs. */
export function box(script = 'begin; idle', { name = 'main', ...rest }: Partial<Container> = {}): Container {
  const volumeMounts = [{ name: 'j', mountPath: '/j' }, ...(rest.volumeMounts ?? [])]
  return { name, image: 'skein.local/busybox:1', command: command(script, name), ...rest, volumeMounts }
}

export const idler = (rest: Partial<Container> = {}): Container => box(undefined, rest)

export const sidecar = (script?: string, rest: Partial<Container> = {}): Container =>
  box(script, { name: 'side', restartPolicy: 'Always', ...rest })

/** Scenes count attempts, so the period is short. The timeout is long, so that load cannot fail an attempt. */
export const often: Probe = { periodSeconds: 1, timeoutSeconds: 100 }

export const httpProbe = ({ port }: { port: number }, rest: Probe = {}): Probe => ({
  httpGet: { port },
  ...often,
  ...rest,
})

/** A probe that fails while the container's first run is waiting for it. */
export const failsFirstRun = (s: Stage, rest: Probe = {}, name = 'main'): Probe =>
  httpProbe(
    s.serve(() => (s.journal.findLast((line) => line.startsWith(name)) === `${name} run 1` ? 500 : 200)),
    { failureThreshold: 1, ...rest },
  )

/** The condition that the pod is ready, and that the container has announced this run. */
export const runs =
  (s: Stage, run = 1, name = 'main') =>
  (pod: Pod) =>
    isReady(pod) && s.said(`${name} run ${run}`) && s.status(name)!.restartCount >= run - 1

/** Nothing listens on this port in the scenes' network namespace. */
export const closedPort = 9
