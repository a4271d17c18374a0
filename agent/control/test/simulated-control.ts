import { silentLogger } from '../../../mesh/logger/logger.ts'
import { MemoryStore } from '../../../mesh/store/test/memory.ts'
import type { Ask } from '../../../test/fixtures/scenes/stage.ts'
import { startTestServer } from '../../../test/kubectl/test-server.ts'
import { controllers as featureControllers } from '../../feature/network/load-balancer/controller/load-balancers.ts'
import { startControl } from '../control.ts'
import { VirtualTime } from './virtual-time.ts'

const admin = { name: 'admin', groups: ['system:masters'] }

export interface SimulatedControl {
  ask: Ask
  time: VirtualTime
  close(): Promise<void>
}

/** The loops over an API server of this process, in virtual time. */
export async function startSimulatedControl(serviceAccountAdmission: boolean): Promise<SimulatedControl> {
  const time = new VirtualTime(1)
  const server = await startTestServer({ serviceAccountAdmission, clock: time }, new MemoryStore({ clock: time }))
  const client = server.api.client('system:control')
  const control = startControl({
    featureControllers,
    client,
    term: 1,
    clock: time,
    log: silentLogger,
    clusterCaPem: 'PEM',
  })
  await control.ready()
  return {
    time,
    async ask(method, path, body, type = 'application/json') {
      const headers = { 'Content-Type': type }
      const request = new Request(`https://api${path}`, { method, headers, body: body && JSON.stringify(body) })
      const response = await server.server.handle(request, admin)
      return { status: response.status, body: await response.json() }
    },
    async close() {
      await control.stop()
      await server.stop()
      time.restore()
    },
  }
}
