import type { RealServer } from '../../lab/real-server.ts'
import type { TestedHosts } from '../tested-hosts.ts'
import { crds, driverName, emberManifests, volumeGroup } from './manifests.ts'

export const hostPackages = ['lvm2', 'open-iscsi', 'tgt']

/** Makes the first host serve LVM volumes over iSCSI to both hosts, through Ember CSI. */
export async function installEmber(hosts: TestedHosts): Promise<void> {
  const [first] = hosts.servers as [RealServer]
  for (const { name, machine } of hosts.servers)
    await machine.output(`set -e
echo InitiatorName=iqn.2004-10.test.lab:${name} >/etc/iscsi/initiatorname.iscsi
printf 'iscsi_tcp\\nsd_mod\\n' >/etc/modules-load.d/iscsi.conf; modprobe -a iscsi_tcp sd_mod
systemctl enable iscsid; systemctl restart iscsid; sync`)
  await first.machine.output(`set -e
modprobe -a loop dm_mod; systemctl start tgt
truncate --size 60G /var/lib/disk; vgcreate ${volumeGroup} $(losetup --find --show /var/lib/disk)`)
  await hosts.apply(...crds)
  await hosts.apply(...emberManifests({ name: first.name, address: '192.168.1.2' }))
  const drivers = ['get', 'csinodes', '-o', 'jsonpath={.items[*].spec.drivers[*].name}']
  await hosts.until(
    'the driver has registered',
    async () => (await first.kubectl(drivers)) === `${driverName} ${driverName}`,
  )
}
