import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '../../../mesh/logger/logger.ts'
import { RouteNetlink } from '../netlink/route.ts'
import { Namespace } from '../test/namespace.ts'
import { HostRepair } from './host-repair.ts'

const host = new Namespace('repair')
const stateDirectory = mkdtempSync(join(tmpdir(), 'skein-repair-'))
const netlink = host.enter(() => new RouteNetlink())
const ranges = { nodeAddress: '10.44.0.1', podCidr: '10.42.0.0/24', serviceCidr: '10.43.0.0/16' }

afterAll(() => {
  netlink.close()
  host.remove()
  rmSync(stateDirectory, { recursive: true })
})

test('settings are restored each time, also on a device that was replaced by one of the same name', () => {
  const repair = new HostRepair(netlink, { ...ranges, instance: 'test', stateDirectory, log: silentLogger })
  const addUplink = 'ip link add uplink up type veth; ip route add default dev uplink'
  const names = ['net.ipv4.ip_forward', 'net.ipv4.conf.uplink.forwarding', 'net.ipv4.conf.all.route_localnet']
  const expectRestored = (name: string, value: string) => {
    host.sh(`sysctl -qw ${name}=0`)
    host.enter(() => repair.settings())
    expect(host.sh(`sysctl -n ${name}`)).toBe(`${value}\n`)
  }
  host.sh(addUplink)
  host.enter(() => repair.routes())
  for (const name of [...names, ...names]) expectRestored(name, '1')
  host.sh(`ip link del uplink; ${addUplink}`)
  for (const name of [names[1]!, names[1]!]) expectRestored(name, '1')
  repair.close()
  host.sh('ip link del uplink')
})

test("forwarding is turned on for a new pod's device, and not for those of other programs", () => {
  const repair = new HostRepair(netlink, { ...ranges, instance: 'test', stateDirectory, log: silentLogger })
  const look = () =>
    host.enter(() => {
      repair.routes()
      repair.settings()
    })
  look()
  host.sh('sysctl -qw net.ipv4.conf.default.forwarding=0')
  host.sh('ip link add vethpod up type veth peer name vethother; ip link set vethother up')
  host.sh('ip route add 10.42.0.2 dev vethpod')
  look()
  expect(host.sh('sysctl -n net.ipv4.conf.vethpod.forwarding net.ipv4.conf.vethother.forwarding')).toBe('1\n0\n')
})

test('routes that were removed before the agent saw them are restored, also if the CNI result comes late', () => {
  const options = { ...ranges, instance: 'test', stateDirectory, cniResults: stateDirectory, log: silentLogger }
  const repair = new HostRepair(netlink, options)
  const cache = (name: string, address: string) =>
    writeFileSync(
      join(stateDirectory, `skein-${name}`),
      JSON.stringify({ result: { interfaces: [{ name }], ips: [{ address }] } }),
    )
  const devices = ['veth0000000a', 'veth0000000b', 'vethskctest']
  for (const name of devices) host.sh(`ip link add ${name} up type veth`)
  writeFileSync(join(stateDirectory, 'skein-incomplete'), '{')
  cache('veth0000000b', '10.42.9.3/24')
  host.enter(() => repair.routes())
  cache('veth0000000a', '10.42.0.3/24')
  host.enter(() => repair.settings())
  expect(devices.map((name) => host.sh(`ip route show dev ${name}`).split(' ')[0])).toEqual([
    '10.42.0.3',
    '',
    '10.42.0.255',
  ])
})
