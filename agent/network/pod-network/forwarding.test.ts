import { afterAll, expect, test } from 'bun:test'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { RouteNetlink } from '../netlink/route.ts'
import { Namespace } from '../test/namespace.ts'
import { enableForwarding, isRouter, recordForwarding, restoreForwarding } from './forwarding.ts'

const host = new Namespace('forwarding')
const scratch = mkdtempSync(join(tmpdir(), 'skein-forwarding-'))
const netlink = host.enter(() => new RouteNetlink())

afterAll(() => {
  netlink.close()
  host.remove()
  rmSync(scratch, { recursive: true })
})

test.each<[Record<string, string>, boolean]>([
  [{}, false],
  [{ 'etc/sysctl.conf': '#net.ipv4.ip_forward=1\n' }, false],
  [{ 'etc/sysctl.d/99-vpn.conf': 'net.ipv4.ip_forward = 1\n' }, true],
  [{ 'etc/ufw/sysctl.conf': 'net/ipv4/ip_forward=1\n' }, true],
  [{ 'proc/cmdline': 'quiet sysctl.net.ipv4.ip_forward=1\n' }, true],
  [{ 'etc/sysctl.d/10-a.conf': 'net.ipv4.ip_forward=1', 'run/sysctl.d/20-b.conf': 'net.ipv4.ip_forward=0' }, false],
  [{ 'etc/sysctl.d/99-vpn.conf': 'net.ipv6.conf.all.forwarding=1\n' }, false],
])('without a record, a host with the files %j is an IPv4 router: %p', (files, expected) => {
  const root = mkdtempSync(join(scratch, 'root-'))
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    writeFileSync(join(root, path), text)
  }
  expect(isRouter('IPv4', root, root)).toBe(expected)
})

test('a host stops being a router when its administrator turns forwarding off', () => {
  host.sh('sysctl -qw net.ipv4.ip_forward=1')
  host.enter(() => recordForwarding('IPv4', scratch))
  expect(isRouter('IPv4', scratch, scratch)).toBe(true)
  host.sh('sysctl -qw net.ipv4.ip_forward=0')
  host.enter(() => enableForwarding('IPv4', netlink, scratch))
  expect(isRouter('IPv4', scratch, scratch)).toBe(false)
})

test.each([
  ['ip link add name other type bridge', '0'],
  ['ip link add name docker0 type bridge', '1'],
  ['ip tuntap add vpn0 mode tun', '1'],
])('after %s, uninstalling leaves forwarding at %s', (command, expected) => {
  host.sh('sysctl -qw net.ipv6.conf.all.forwarding=0')
  host.enter(() => enableForwarding('IPv6', netlink, scratch))
  host.sh(command)
  host.enter(() => restoreForwarding('IPv6', netlink, scratch))
  expect(host.sh('sysctl -n net.ipv6.conf.all.forwarding')).toBe(`${expected}\n`)
  netlink.removeLink(netlink.links().at(-1)!.name)
})
