import { expect, spyOn, test } from 'bun:test'
import { startLocalApi } from '../../../../api/local/local-api.ts'
import { configmaps } from '../../../../api/schema/generated/resources.ts'
import { systemClock as clock } from '../../../../mesh/clock/clock.ts'
import { silentLogger as log } from '../../../../mesh/logger/logger.ts'
import { PortMapper } from '../../../../mesh/port-mapping/port-mapper.ts'
import { MemoryStore } from '../../../../mesh/store/test/memory.ts'
import { untilEqual } from '../../../../test/lab/until.ts'
import { bootstrapCluster } from '../../../cluster/bootstrap.ts'
import { AdminRegistry } from '../../../framework/admin-rpc.ts'
import { portMappingStatusCall, setPortMappingCall } from './rpc.ts'
import { start } from './start.ts'

const addresses = { apiService: '10.43.0.1', dns: '10.43.0.10', node: '10.44.0.1', podCidr: '10.42.0.0/24' }
const mapping = { internalPort: 6448, seenHost: undefined }

/** A node of a new cluster. The mapper is replaced, because this test runs in the machine's own network. */
async function startNode({
  disablesPortMapping = false,
  needsMappedPort = true,
  publicAddress = undefined as string | undefined,
}) {
  const reconcile = spyOn(PortMapper.prototype, 'reconcile').mockResolvedValue(undefined)
  const localApi = await startLocalApi({ store: new MemoryStore({ clock }), clock, log, peer: 'a' })
  const client = localApi.client('test')
  await bootstrapCluster(client, addresses)
  const onChange = () => () => {}
  const mesh = {
    direct: { ipv4Port: 6448 },
    swarm: { publicAddress },
    exposure: { needsMappedPort },
    links: { onChange },
    onChange,
  }
  const node = { options: { disablesPortMapping }, mesh, nodeKey: { seed: 'ab' }, localApi, log }
  const started = await start(node as never)
  return {
    client,
    admin: new AdminRegistry(started.admin),
    untilWanted: (wanted: unknown) =>
      untilEqual('wanted', async () => reconcile.mock.lastCall?.[0] as unknown, wanted, 10_000),
    async [Symbol.asyncDispose]() {
      await started.stop!()
      await localApi.stop()
      reconcile.mockRestore()
    },
  }
}

test('a new cluster maps ports, and an upgraded cluster needs the command', async () => {
  await using node = await startNode({})
  await node.untilWanted(mapping)
  await node.client.resource(configmaps, 'kube-system').delete('skein-port-mapping')
  await bootstrapCluster(node.client, addresses)
  await node.untilWanted('off')
  expect(await node.admin.call(portMappingStatusCall)).toEqual({ state: 'off', disabledBy: 'cluster' })
  await node.admin.call(setPortMappingCall, { enabled: true })
  await node.untilWanted(mapping)
}, 60_000)

test.each([
  [{ disablesPortMapping: true }, 'off'],
  [{ publicAddress: '51.10.0.1:6444' }, 'public'],
  [{ needsMappedPort: false }, 'unneeded'],
])(
  'a node with %j asks for nothing',
  async (options, wanted) => {
    await using node = await startNode(options)
    await node.untilWanted(wanted)
  },
  60_000,
)
