import { expect, test } from 'bun:test'
import { systemClock } from '../../../mesh/clock/clock.ts'
import type { PodCgroups } from '../runtime/cgroup.ts'
import type { RuntimeConnection } from '../runtime/connection.ts'
import { SandboxProbe } from './sandbox-probe.ts'

test.each([
  ['missing parent', true],
  ['plugin type="multus" failed (add): error getting pod: pods "skein-probe" not found', false],
  ['error waiting for pod: pod \\"skein-probe\\" not found', false],
])('the error %p makes the node unready: %p', async (message, isFailure) => {
  const runtime = {
    runPodSandbox: () => Promise.reject(new Error(message)),
    listPodSandbox: async () => ({ items: [] }),
  }
  const cgroups = { parentOf: () => '/kubepods/besteffort/pod' } as unknown as PodCgroups
  const probe = new SandboxProbe({ runtime } as unknown as RuntimeConnection, cgroups, systemClock)
  probe.update(true)
  await new Promise(setImmediate)
  expect(probe.error).toBe(isFailure ? message : undefined)
})
