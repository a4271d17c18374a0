/**
 * What the guide for one network needs: three servers and a laptop on one LAN. The servers run Debian 13, with the
 * packages and settings by which Ubuntu Server 24.04 differs from it.
 */
import { chmodSync, cpSync } from 'node:fs'
import { join } from 'node:path'
import { createSigningKey } from '../../fixtures/signed-release.ts'
import { builtExecutable } from '../../lab/lab.ts'
import { builtClient } from '../../lab/laptop.ts'
import { deriveRelease } from '../../lab/sites/upgrade-scene.ts'
import { servers } from './page.ts'
import type { World } from './world.ts'

export const chatName = 'chat.office.internal'
/** systemd-resolved's stub does not pass such a name on. */
export const siteName = 'erp.office.local'
export const routerAddress = '192.168.1.1'

const services = ['netplan.io', 'systemd-resolved', 'ufw', 'needrestart']

/** tee stands in for apport, and the last line takes the lab's `panic=-1` back until the next boot. */
const likeUbuntu = (address: string): string => `set -e; umask 077
cat >/etc/netplan/50-cloud-init.yaml <<END
network:
  version: 2
  ethernets:
    eth0:
      addresses: [${address}/24]
      routes: [{ to: default, via: ${routerAddress} }]
      nameservers: { addresses: [${routerAddress}] }
END
umask 022
ln -sf /run/systemd/resolve/stub-resolv.conf /etc/resolv.conf
systemctl enable --now systemd-networkd systemd-resolved; netplan apply
ufw allow 22/tcp; ufw --force enable
echo '$nrconf{restart} = "a";' >/etc/needrestart/conf.d/ubuntu.conf
echo 'kernel.core_pattern=|/usr/bin/tee /var/tmp/core.%e' >/etc/sysctl.d/50-apport.conf; sysctl -qp /etc/sysctl.d/50-apport.conf
sed s/panic=-1// /proc/cmdline >/run/cmdline; mount --bind /run/cmdline /proc/cmdline; sysctl -qw kernel.panic=0`

export async function openRoom(world: World): Promise<void> {
  if (!Bun.which('dnsmasq')) throw new Error('this test needs dnsmasq-base: run it with scripts/test')
  const segment = await (await world.open(['hub-postgres', 'hub-chat', 'hub-prometheus'])).segment()
  const { router } = await segment.network('office', 1, 'plain')
  const dnsmasq = `dnsmasq --keep-in-foreground --conf-file=/dev/null --pid-file --no-resolv --no-hosts --interface=lan --local=/#/
    --host-record=${chatName},192.168.1.240 --host-record=${siteName},${routerAddress}`
  world.spawn(router.command(dnsmasq.split(/\s+/)))
  const names = Object.fromEntries(servers.map((name, index) => [name, `192.168.1.${index + 2}`]))
  for (const [index, name] of servers.entries()) {
    await world.addHost(name, router, index + 2, names, { system: 'trixie', services, configuresNetwork: true })
    await world.output(name, likeUbuntu(names[name]!))
  }
  await world.addLaptop(await segment.networkHost('laptop', router, 1, 50), routerAddress, names)
  const [clone, key] = [join(world.home, 'clone'), world.outside.path('release-key')]
  cpSync(builtClient, join(world.home, '.local/bin/skein'))
  cpSync(builtExecutable, join(clone, 'dist/skein'))
  await Bun.write(join(clone, 'release-key.pub'), createSigningKey(key))
  chmodSync(await deriveRelease(join(clone, 'release'), key), 0o755)
  await world.giveHomeToUser()
}
