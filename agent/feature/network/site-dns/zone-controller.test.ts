/** When the controller deletes records. The zone has one record of Skein that no object asks for. */
import { afterEach, expect, mock, spyOn, test } from 'bun:test'
import { closeMemoryApi, openMemoryApi } from '../../../../api/local/test/memory-api.ts'
import { namespaces, secrets } from '../../../../api/schema/generated/resources.ts'
import { silentLogger as log } from '../../../../mesh/logger/logger.ts'
import { types } from '../../../network/dns-update/messages.ts'
import { PrimaryServer } from '../../../network/dns-update/primary-server.ts'
import { zoneSchema } from './plan/settings.ts'
import { TxtRegistry } from './unicast/txt-registry.ts'
import { ZoneUpdater } from './unicast/zone-updater.ts'
import { ZoneController } from './zone-controller.ts'

const settings = zoneSchema.read({
  zone: 'z.test',
  site: 'shop',
  server: '127.0.0.1',
  key: 'hmac-sha256:k:aGk=',
  'owner-id': 'us',
})
const record = { name: 'web.z.test', ttl: 60, type: types.A, data: Buffer.of(10, 0, 0, 1) }
const marker = new TxtRegistry(settings).marker('A', 'ingress/a/web', [record])
const soa = { ...record, type: types.SOA, data: Buffer.alloc(22) }

afterEach(() => void mock.restore())

/** Returns the spy for updates. */
function fakeServer() {
  spyOn(PrimaryServer.prototype, 'querySoa').mockResolvedValue(soa)
  spyOn(PrimaryServer.prototype, 'transfer').mockResolvedValue([record, marker])
  return spyOn(PrimaryServer.prototype, 'update').mockResolvedValue(0)
}

test.each([
  ['current', true],
  ['outdated', false],
  ['unreadable', false],
])('with %s settings, an obsolete record is deleted: %p', async (state, isDeleted) => {
  const update = fakeServer()
  const firstRun = Promise.withResolvers<boolean>()
  const { publish } = ZoneUpdater.prototype
  spyOn(ZoneUpdater.prototype, 'publish').mockImplementation(function (
    this: ZoneUpdater,
    ...args: Parameters<typeof publish>
  ) {
    const isDone = publish.apply(this, args)
    firstRun.resolve(isDone)
    return isDone
  })
  const api = await openMemoryApi()
  const { client } = api
  await client.resource(namespaces).create({ metadata: { name: 'kube-system' } })
  const stored = client.resource(secrets, 'kube-system')
  const secret = await stored.create({ metadata: { name: 'zone' } })
  if (state === 'outdated') await stored.update({ ...secret, data: { namespaces: btoa('a') } })
  if (state === 'unreadable') await stored.delete('zone')
  const peers = { nodeName: 's1', isStandby: async () => false }
  const controller = new ZoneController(
    { ...settings, secret },
    { client, peers, network: { admit() {} }, siteZones: () => [], log },
  )
  try {
    controller.wake()
    expect(await firstRun.promise).toBe(isDeleted)
    expect(update).toHaveBeenCalledTimes(Number(isDeleted))
  } finally {
    await controller.stop()
    await closeMemoryApi(api)
  }
})

test('a name that has lost its address keeps its record', async () => {
  const update = fakeServer()
  await new ZoneUpdater(settings, log).publish(
    [{ ...record, resource: 'ingress/a/web', targets: [] }],
    async () => true,
  )
  expect(update).not.toHaveBeenCalled()
})
