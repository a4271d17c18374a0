/** What the lab adds to a machine's Debian: its network settings, and sshd. */

import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Engine, MachineOptions } from './options.ts'
import { type ControlLink, controlLink } from './ssh.ts'

/** The machine prints this on its console when ssh may connect. */
export const readyText = 'the lab can connect'

/** Only the lab can reach sshd, so the host key can also be the client's. */
export const sshKey = '/etc/ssh/ssh_host_ed25519_key'

const sshdConfig = `HostKey ${sshKey}
AuthorizedKeysFile ${sshKey}.pub
LoginGraceTime 0
MaxSessions 1000
LogLevel QUIET
`

const controlScript = ({
  mac,
  machineAddress,
}: ControlLink): string => `card=$(grep -l ${mac} /sys/class/net/*/address | cut -d/ -f5)
mkdir -p /run/sshd; : >/run/lab-network
unshare --net=/run/lab-network sh -ec "nsenter -n -t 1 ip link set $card netns \\$\\$
  ip address add ${machineAddress}/30 dev $card; ip link set $card up"`

const serveCommands = `#!/bin/sh
echo '${readyText}' >/dev/console
exec nsenter --net=/run/lab-network busybox nc -l -p 22 -e /usr/bin/nsenter -n -t 1 /usr/sbin/sshd -i -f /etc/ssh/lab_config
`

const units = {
  // systemd-tmpfiles empties /tmp, where the shares are mounted. The lab cannot connect after a failure, so that ends the boot.
  'lab-setup': `[Unit]
DefaultDependencies=no
After=systemd-remount-fs.service local-fs.target systemd-tmpfiles-setup.service
Before=sysinit.target network-pre.target
FailureAction=poweroff-immediate
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/usr/local/sbin/lab-setup
StandardError=journal+console
`,
  // Not after multi-user.target, which waits for Skein. It stays until the end of a shutdown.
  'serve-commands': `[Unit]
Requires=lab-setup.service
After=dbus.service systemd-user-sessions.service
[Service]
ExecStart=/usr/local/sbin/serve-commands
KillMode=none
OOMPolicy=continue
TasksMax=infinity
`,
}

/** No logins, and no maintenance in the middle of a test. */
const maskedUnits = ['getty.target', 'timers.target', 'ssh.service', 'e2scrub_reap.service']

/** For machines without systemd: the first process itself makes what systemd would. */
const bareInit = `#!/bin/bash
export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
mount -t proc proc /proc
mount -t sysfs sys /sys
mount -t devtmpfs dev /dev 2>/dev/null
mkdir -p /dev/pts /dev/shm
mount -t devpts devpts /dev/pts
mount -t tmpfs tmpfs /dev/shm
mount -t tmpfs tmpfs /run
mount -t tmpfs tmpfs /tmp
mount -t cgroup2 cgroup2 /sys/fs/cgroup
mount -o remount,rw /
cat /etc/hostname > /proc/sys/kernel/hostname
ip link set lo up
lab-setup && serve-commands
`

function networkScript({ lan, configuresNetwork }: MachineOptions): string {
  if (configuresNetwork || !lan) return ''
  const [address, gateway] = [lan.last, 1].map((last) => `192.168.${lan.number}.${last}`)
  return `ip address add ${address}/24 dev eth0; ip link set eth0 up; ip route add default via ${gateway}`
}

export function equip(root: string, engine: Engine, options: MachineOptions): void {
  const { hostname = 'machine' } = options
  const vacated = (path: string): string => {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    rmSync(join(root, path), { force: true })
    return join(root, path)
  }
  const scripts = {
    'bare-init': bareInit,
    'serve-commands': serveCommands,
    'lab-setup': [
      '#!/bin/sh -e',
      engine.setUp(options),
      controlScript(controlLink(options)),
      networkScript(options),
    ].join('\n'),
  }
  const settings = {
    'ssh/lab_config': sshdConfig,
    fstab: `${engine.rootDevice} / ext4 rw 0 0\n`,
    hostname: `${hostname}\n`,
    hosts: `127.0.0.1 localhost\n127.0.1.1 ${hostname}\n`,
    'machine-id': `${crypto.randomUUID().replaceAll('-', '')}\n`,
    'resolv.conf': '',
  }
  for (const [name, text] of Object.entries(scripts))
    writeFileSync(vacated(`usr/local/sbin/${name}`), text, { mode: 0o755 })
  for (const [name, text] of Object.entries(settings)) writeFileSync(vacated(`etc/${name}`), text)
  for (const [name, text] of Object.entries(units)) {
    writeFileSync(vacated(`etc/systemd/system/${name}.service`), text)
    symlinkSync(`../${name}.service`, vacated(`etc/systemd/system/multi-user.target.wants/${name}.service`))
  }
  for (const name of maskedUnits) symlinkSync('/dev/null', vacated(`etc/systemd/system/${name}`))
}
