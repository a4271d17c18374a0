/** OpenSSH's SFTP server. It is unpacked and not installed, because its package starts a service on the host. */
import { mkdirSync } from 'node:fs'
import { debianProgram } from '../kubectl/debian-program.ts'
import { output } from '../lab/command.ts'
import type { Destination, OutsideHost } from './outside-host.ts'

/** sshd needs an account and a directory for privilege separation. Both exist only in its own mount namespace. */
const accounts = 'shop:*:0:0::/:/bin/sh\nsshd:*:65534:65534::/run/sshd:/usr/sbin/nologin\n'
const withAccounts = 'mount --bind "$0" /etc/passwd && mount -t tmpfs tmpfs /run && mkdir -m 755 /run/sshd && exec "$@"'

/** Serves the folder `sftp` to the user `shop`. The keys are in the files `host-key` and `user-key`. */
export async function serveSftp(outside: OutsideHost): Promise<Destination> {
  // Later releases are split into several programs at fixed paths.
  const sshd = debianProgram({ name: 'openssh-server', suite: 'bookworm' }, 'usr/sbin/sshd')
  const [hostKey, userKey] = [outside.path('host-key'), outside.path('user-key')]
  await output(['ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', hostKey])
  await output(['ssh-keygen', '-q', '-t', 'ed25519', '-N', 'hush phrase', '-f', userKey])
  mkdirSync(outside.path('sftp'))
  const settings = [
    `HostKey ${hostKey}`,
    `AuthorizedKeysFile ${userKey}.pub`,
    'StrictModes no',
    'PidFile none',
    'Subsystem sftp internal-sftp',
    'ForceCommand internal-sftp',
  ]
  const isolated = ['unshare', '--mount', '--propagation', 'private', 'sh', '-c', withAccounts]
  const command = [sshd, '-D', '-e', '-f', outside.write('sshd.conf', settings.join('\n'))]
  await outside.serve(22, [...isolated, outside.write('passwd', accounts), ...command])
  const [, fingerprint] = (await output(['ssh-keygen', '-lf', hostKey])).split(' ')
  return {
    url: `sftp://shop@${outside.address}${outside.path('sftp')}`,
    credentials: `SFTP_KEY_FILE=${userKey}\nSFTP_KEY_PASSPHRASE=hush phrase\nSFTP_HOST_KEY=${fingerprint}\n`,
  }
}
