// Rotation: network-manager networkd
/** Debian 12 with NetworkManager and Debian 13 with systemd-networkd, on real hosts that enforce AppArmor. */
import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from 'bun:test'
import { selectGroups } from '../lab/groups.ts'
import { untilEqual } from '../lab/until.ts'
import { ManagedHost, patienceMs } from './managed-host.ts'

setDefaultTimeout(3600_000)

const networkFile = (match: string) =>
  `printf '[Match]\\n${match}\\n[Network]\\nDHCP=ipv4\\n' >/etc/systemd/network/20-wired.network`

const hosts = [
  {
    name: 'network-manager',
    title: 'Debian 12 with NetworkManager',
    system: 'bookworm' as const,
    services: ['network-manager'],
    setUp: 'systemctl is-active NetworkManager',
    changes: {
      'a reload': 'systemctl reload NetworkManager; nmcli connection reload; nmcli device reapply $card',
      'a restart': 'systemctl restart NetworkManager; nm-online --timeout 200',
      reconnecting: 'nmcli device disconnect $card; nmcli device connect $card',
      'turning networking off and on': 'nmcli networking off; nmcli networking on; nm-online --timeout 200',
    },
  },
  {
    name: 'networkd',
    title: 'Debian 13 with systemd-networkd',
    system: 'trixie' as const,
    services: ['systemd-resolved'],
    setUp: `${networkFile('Name=e*')}; systemctl enable --now systemd-networkd systemd-resolved
      ln -sf /run/systemd/resolve/stub-resolv.conf /etc/resolv.conf`,
    changes: {
      'a reload': 'touch /etc/systemd/network/*; networkctl reload; networkctl reconfigure $card',
      'a restart': 'systemctl restart systemd-networkd systemd-resolved',
      reconnecting: 'networkctl down $card; networkctl up $card',
      "a configuration that also matches the pods' devices": `${networkFile('Type=ether')}; systemctl restart systemd-networkd`,
    },
  },
]

const pod = (name: string, script: string, securityContext: object) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name },
  spec: {
    nodeName: 'machine',
    restartPolicy: 'Never',
    terminationGracePeriodSeconds: 20,
    containers: [{ name: 'main', image: 'skein.local/busybox:1', command: ['sh', '-c', script], securityContext }],
  },
})

describe.each(selectGroups(hosts))('$title', ({ system, services, setUp, changes }) => {
  let host: ManagedHost
  const sh = (script: string) =>
    host.machine.output(`set -e; card=$(basename /sys/class/net/e*); ${script}`, patienceMs)
  const field = (path: string, ...selection: string[]) =>
    host.far.kubectl(['get', 'pod', ...selection, '-o', `jsonpath={${path}}`])
  const untilField = (name: string, path: string, value: string) =>
    untilEqual(`${path} of ${name}`, () => Bun.sleep(1000).then(() => field(path, name)), value, patienceMs)
  const containers = () => field('..containerID', '-l', 'app=machine')

  beforeAll(async () => {
    host = new ManagedHost()
    await host.open({ system, services, setUp })
    await host.untilConnected()
  })

  afterAll(() => host?.close())

  test('pods reach the neighbour by a route on the managed card, and the other site through the tunnel', async () => {
    const routeTo = async (node: string) => sh(`ip route get ${await field('..podIP', '-l', `app=${node}`)}`)
    await untilEqual(
      'the direct route',
      async () => /via 192.168.7.2 dev e/.test(await routeTo('near')),
      true,
      patienceMs,
    )
    expect(await routeTo('far')).toContain('dev skt-')
  })

  test.each(Object.entries(changes))('running pods are connected after %s', async (_, script) => {
    const before = await containers()
    await sh(script)
    await host.machine.until('ip route show default', /proto dhcp/)
    await host.untilConnected()
    expect(await containers()).toBe(before)
    expect(await sh('systemctl show skein --property NRestarts --value')).toBe('0')
  })

  test('a pod that starts after these changes is connected', async () => {
    await host.far.kubectl(['delete', 'pod', '-l', 'app=machine'])
    await host.untilConnected()
  })

  test('AppArmor confines containers and kubectl exec, unless the pod opts out', async () => {
    // With this capability, only AppArmor forbids mounting.
    const capabilities = { add: ['SYS_ADMIN'] }
    await host.apply(
      pod('confined', 'exec sleep 9999', { capabilities }),
      pod('graceful', 'trap "exit 7" TERM; sleep 9999 & wait', { allowPrivilegeEscalation: false, runAsUser: 1000 }),
      pod('unconfined', 'exec sleep 9999', { capabilities, appArmorProfile: { type: 'Unconfined' } }),
    )
    for (const name of ['confined', 'graceful', 'unconfined']) await untilField(name, '.status.phase', 'Running')
    for (const name of ['confined', 'graceful'])
      expect(await host.exec(name, 'cat /proc/1/attr/current /proc/self/attr/current | uniq')).toBe(
        'cri-containerd.apparmor.d (enforce)',
      )
    const mount = 'mount -t tmpfs none /home && echo mounted || echo denied'
    expect([await host.exec('confined', mount), await host.exec('unconfined', mount)]).toEqual(['denied', 'mounted'])
  })

  test('confined processes use Unix sockets and signal each other', async () => {
    const script =
      'syslogd -n -O /tmp/log & until grep -qs hello /tmp/log; do logger hello; done; kill -9 $!; wait $!; echo $?'
    expect(await host.exec('confined', script)).toBe('137')
  })

  test("the runtime's SIGTERM and SIGKILL reach confined containers", async () => {
    for (const name of ['graceful', 'confined'])
      await host.far.kubectl(['patch', 'pod', name, '-p', '{"spec":{"activeDeadlineSeconds":1}}'])
    await untilField('graceful', '..state.terminated.exitCode', '7')
    await untilField('confined', '..state.terminated.exitCode', '137')
    await host.far.kubectl(['delete', 'pod', 'graceful', 'confined', 'unconfined', '--now'])
    expect(await sh('dmesg')).not.toMatch(/apparmor="DENIED" operation="(?!mount)/)
  })

  test('after a reboot, pods are connected and skein check finds nothing', async () => {
    await host.machine.shutDown()
    await host.server.boot()
    await host.untilConnected()
    expect(await sh('test -S /run/skein/containerd/containerd.sock; skein check')).not.toMatch(
      / (lack(?! +class copied)|fail) /,
    )
  })

  test("uninstalling removes Skein's devices and keeps the host's network", async () => {
    await sh('systemctl stop skein; skein uninstall')
    expect(await sh('ip address; ip route')).not.toMatch(/veth|sk[tx]-|10\.4[234]\./)
    expect(await sh('test ! -L /run/skein/containerd; busybox wget -qO- router.shop.test')).toBe('router')
  })
})
