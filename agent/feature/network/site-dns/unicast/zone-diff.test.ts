import { expect, test } from 'bun:test'
import {
  addition,
  type DnsRecord,
  deletion,
  exactly,
  txtData,
  types,
  type Update,
} from '../../../../network/dns-update/messages.ts'
import { zoneSchema } from '../plan/settings.ts'
import { TxtRegistry } from './txt-registry.ts'
import { ZoneDiff } from './zone-diff.ts'

const settings = zoneSchema.read({
  zone: 'z.test',
  site: 'shop',
  server: 'ns',
  key: 'hmac-sha256:k:aGk=',
  'owner-id': 'us',
})
const registry = new TxtRegistry(settings)
const [name, resource, ttl] = ['web.x.z.test', 'ingress/a/web', 60]
const address = (last: number): DnsRecord => ({ name, ttl, type: types.A, data: Buffer.of(10, 0, 0, last) })
const marker = (last: number) => registry.marker('A', resource, [address(last)])
const ofExternalDns = (owner: string): DnsRecord => ({
  ...marker(1),
  data: txtData(`heritage=external-dns,external-dns/owner=${owner}`),
})
const publish = (records: DnsRecord[], target = '10.0.0.1') =>
  new ZoneDiff(records, registry).publish({ name, resource, ttl, targets: [target] })

test('a new name requires that nobody has created it meanwhile', () => {
  const { prerequisites, changes } = publish([]) as Update
  for (const type of [types.A, types.AAAA, types.CNAME])
    expect(prerequisites).toContainEqual(exactly(name, type, [])[0]!)
  expect(changes).toEqual([marker(1), address(1)].map(addition))
  expect(publish([marker(1), address(1)])).toEqual({ state: 'published' })
})

test('a change and a deletion require the old values and their ownership record', () => {
  const old = [marker(2), address(2)]
  for (const { prerequisites } of [publish(old) as Update, new ZoneDiff(old, registry).withdraw(name)])
    for (const record of old) expect(prerequisites).toContainEqual(exactly(record.name, record.type, [record])[0]!)
})

test.each([
  ['did not create', [address(1)]],
  ['did not create', [{ ...address(1), type: types.AAAA }]],
  ['--owner-id them', [ofExternalDns('them')]],
  ['--owner-id ?.2J', [ofExternalDns('\x1b.2J')]],
  ['somebody else has changed', [marker(1), address(1), address(9)]],
  ['delegated', [{ ...address(1), name: 'x.z.test', type: types.NS }]],
  ['is in use', [{ ...marker(1), type: types.CNAME }]],
])('conflict: %s', (message, records) => {
  expect(publish([...records])).toEqual({ state: 'conflict', message: expect.stringContaining(message) })
})

test("ExternalDNS's records are taken over if they are wanted, and otherwise left", () => {
  const records = [ofExternalDns('us'), address(2)]
  expect((publish(records) as Update).changes).toContainEqual(deletion(address(2)))
  expect(new ZoneDiff(records, registry).ownedNames.size).toBe(0)
})

test.each([
  [undefined, 'z.test', 'a-_apex.z.test'],
  ['own.', 'web.z.test', 'own.a-web.z.test'],
  ['%{record_type}-own.', 'z.test', 'a-own.z.test'],
])('with the prefix %s, %s is marked at %s', (prefix, name, markerName) => {
  const prefixed = new TxtRegistry({ ...settings, 'txt-prefix': prefix })
  expect([prefixed.markerName(name, 'A'), prefixed.namesMarkedBy(markerName)]).toEqual([markerName, [name]])
})

test.each([
  ['an edited record', [marker(1), address(9)], [marker(1)]],
  ["ExternalDNS's record", [ofExternalDns('us'), address(1)], []],
  [
    "another cluster's record",
    [new TxtRegistry({ ...settings, 'owner-id': 'them' }).marker('A', resource, [address(1)]), address(1)],
    [],
  ],
])('a deletion leaves %s', (_name, records: DnsRecord[], deleted: DnsRecord[]) => {
  expect(new ZoneDiff(records, registry).withdraw(name).changes).toEqual(deleted.map(deletion))
})
