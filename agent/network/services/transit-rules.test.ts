import { afterAll, beforeAll, expect, test } from 'bun:test'
import { type Echo, echo, source } from '../test/echo.ts'
import { join, Namespace } from '../test/namespace.ts'
import { answers, client, facts, node, podA, rules, serve, tcp, useServiceLab } from '../test/service-lab.ts'

useServiceLab()

const hosts: Namespace[] = []
const servers: Echo[] = []
let storage: Namespace

/** A host at .2 of a further network of the node, with `fd00:NUMBER::2` too. */
async function addNetwork(device: string, number: number): Promise<Namespace> {
  const host = new Namespace(`host${number}`)
  hosts.push(host)
  join([node, device, `192.168.${number}.1/24`], [host, 'eth0', `192.168.${number}.2/24`])
  node.sh(`ip address add fd00:${number}::1/64 dev ${device} nodad`)
  host.sh(`ip address add fd00:${number}::2/64 dev eth0 nodad; ip route add default via 192.168.${number}.1`)
  host.sh(`ip route add default via fd00:${number}::1`)
  servers.push(await host.enter(() => echo(device, '::', 8080)))
  return host
}

async function refuseTransit(refuses: boolean): Promise<void> {
  for (const family of ['IPv4', 'IPv6'] as const) rules.setRefusesTransit(family, refuses)
  await rules.apply()
}

beforeAll(async () => {
  node.sh('sysctl -qw net.ipv6.conf.all.forwarding=1 net.ipv6.conf.default.accept_dad=0')
  const ranges = { podCidr: 'fd10:42:0:1::/64', clusterCidrs: ['fd10:42::/48'], serviceCidr: 'fd10:43::/112' }
  rules.addFamily({ ...facts, ...ranges, family: 'IPv6', ownServiceAddresses: [] })
  storage = await addNetwork('eth2', 50)
  await addNetwork('eth3', 51)
  await refuseTransit(true)
})

afterAll(() => {
  for (const server of servers) server.stop()
  for (const host of hosts) host.remove()
})

test.each(['192.168.51.2', 'fd00:51::2'])('only a router lets another network reach %s', async (address) => {
  await refuseTransit(false)
  expect(await source(storage, address, 8080)).toStartWith('eth3')
  await refuseTransit(true)
  expect(await source(storage, address, 8080, 500)).toBe('timeout')
  expect(await source(node, address, 8080)).toStartWith('eth3')
})

test('pods, Services and the clients of BGP keep their paths', async () => {
  expect(await source(podA, '192.168.50.2', 8080)).toBe('eth2 192.168.50.1')
  expect(await source(podA, '10.42.2.2', 8080)).toBe('far 10.42.1.2')
  await serve(tcp({ address: '192.168.9.240', scope: 'external' }))
  expect((await answers(storage, '192.168.9.240', 80)).map((one) => one.split(' ')[0])).toEqual(['a', 'b', 'far'])
  rules.setRouted({ podClients: ['192.168.9.0/24'], servicePrefixes: [] })
  await rules.apply()
  expect(await source(client, '10.42.1.2', 8080)).toBe('a 192.168.9.2')
})

test.each([
  ['docker0', 60],
  ['br-3f2a9c1d7e55', 61],
  ['virbr0', 62],
])('the guests behind %s are routed', async (device, number) => {
  const guest = await addNetwork(device, number)
  expect(await source(guest, '192.168.50.2', 8080)).toBe(`eth2 192.168.${number}.2`)
  expect(await source(storage, `fd00:${number}::2`, 8080)).toBe(`${device} fd00:50::2`)
})

test("connections that another program's rules translate pass", async () => {
  const other = await addNetwork('eth4', 70)
  const rule = 'type nat hook postrouting priority srcnat; ip saddr 192.168.70.0/24 masquerade;'
  node.sh(`nft "table ip other { chain out { ${rule} }; }"`)
  expect(await source(other, '192.168.50.2', 8080)).toBe('eth2 192.168.50.1')
  expect(await source(storage, '192.168.70.2', 8080, 500)).toBe('timeout')
})

test('frames cross a bridge, although br_netfilter shows them to the rules', async () => {
  node.sh('ip link add vmbr0 up type bridge nf_call_iptables 1')
  const [one, other] = [await addNetwork('eth5', 80), await addNetwork('eth6', 81)]
  for (const device of ['eth5', 'eth6']) node.sh(`ip link set ${device} master vmbr0`)
  one.sh('ip address add 192.168.82.1/24 dev eth0')
  other.sh('ip address add 192.168.82.2/24 dev eth0')
  expect(await source(one, '192.168.82.2', 8080)).toBe('eth6 192.168.82.1')
})

test("a VPN's clients are routed", async () => {
  const laptop = new Namespace('laptop')
  hosts.push(laptop)
  // Two TUN devices, joined as a VPN's program would join them.
  const program = `import fcntl, os, select, struct
ends = [os.open("/dev/net/tun", os.O_RDWR) for _ in range(2)]
for fd, name in zip(ends, (b"vpn0", b"vpn1")): fcntl.ioctl(fd, 0x400454CA, struct.pack("16sH", name, 0x1001))
print(flush=True)
while True:
    for fd in select.select(ends, [], [])[0]:
        try: os.write(ends[fd == ends[0]], os.read(fd, 2000))
        except OSError: pass`
  await using vpn = node.enter(() => Bun.spawn(['python3', '-c', program]))
  await vpn.stdout.getReader().read()
  node.sh(`ip link set vpn1 netns ${laptop.name}; ip address add 192.168.90.1/24 dev vpn0; ip link set vpn0 up`)
  laptop.sh('ip address add 192.168.90.2/24 dev vpn1; ip link set vpn1 up; ip route add default dev vpn1')
  expect(await source(laptop, '192.168.50.2', 8080)).toBe('eth2 192.168.90.2')
})
