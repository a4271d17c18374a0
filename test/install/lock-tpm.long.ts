/** skein lock with a TPM, on the root file system of a Debian machine with systemd. Needs Debian's swtpm. */
import '../lab/needs-root.ts'
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Subprocess } from 'bun'
import { makeImages } from '../fixtures/images/make.ts'
import { run } from '../lab/command.ts'
import { builtExecutable } from '../lab/lab.ts'
import { markerManifest, markers } from '../lab/locked-site.ts'
import { Machine } from '../lab/machine.ts'
import { until } from '../lab/until.ts'

setDefaultTimeout(3600_000)

const folder = mkdtempSync(join(tmpdir(), 'skein-tpm-'))
const socket = join(folder, 'socket')
let machine: Machine
let tpm: Subprocess | undefined
let recoveryKey = ''

async function bootWith(chip: string): Promise<void> {
  await machine.powerOff()
  tpm?.kill()
  await tpm?.exited
  rmSync(socket, { force: true })
  mkdirSync(join(folder, chip), { recursive: true })
  tpm = Bun.spawn([
    'setpriv',
    '--pdeathsig=KILL',
    'swtpm',
    'socket',
    '--tpm2',
    '--tpmstate',
    `dir=${join(folder, chip)}`,
    '--ctrl',
    `type=unixio,path=${socket}`,
  ])
  await until('the TPM listens', () => existsSync(socket))
  await machine.boot()
}

const untilStarts = (count: number) =>
  machine.until('sleep 3; cat /var/lib/skein/worker/storage/pvc-*/f | grep -c volume', new RegExp(`^${count}`))

beforeAll(async () => {
  machine = await Machine.create({
    name: 'tpm',
    init: 'systemd',
    services: ['tpm2-tools'],
    files: {
      '/usr/local/bin/skein': builtExecutable,
      '/usr/local/bin/kubectl': Bun.which('kubectl')!,
      '/root/busybox.tar': makeImages(['busybox'])[0]!,
    },
    qemu: {
      hardware: [
        '-chardev',
        `socket,id=tpm,path=${socket}`,
        '-tpmdev',
        'emulator,id=tpm0,chardev=tpm',
        '-device',
        'tpm-tis,tpmdev=tpm0',
      ],
    },
  })
  await bootWith('first')
  await machine.output('skein install --dht none --eviction-hard none --recovery-key-file /run/recovery-key', 900_000)
  await machine.until('sleep 5; skein status', /./)
  recoveryKey = (await machine.output('cat /run/recovery-key && rm /run/recovery-key')).trim()
})

afterAll(async () => {
  await machine?.remove()
  tpm?.kill()
  await tpm?.exited
  rmSync(folder, { recursive: true })
})

test('the mounted root file system is prepared as the refusal says, and the node is encrypted', async () => {
  const enable = `echo ${recoveryKey} | skein lock enable tpm`
  expect((await machine.run(enable)).stdout).toContain('tune2fs -O encrypt')
  expect(await machine.output(`tune2fs -O encrypt /dev/vda && ${enable}`, 900_000)).toMatch(/unlocks by +tpm/)
  await machine.until('sleep 5; skein status', /./)
  await machine.output('skein images import /root/busybox.tar && skein kubeconfig >/run/kubeconfig')
  const encoded = Buffer.from(markerManifest('records', 'machine')).toString('base64')
  await machine.output(
    `echo ${encoded} | base64 -d | kubectl --kubeconfig /run/kubeconfig create --validate=false -f -`,
  )
  await untilStarts(1)
  await machine.until('cat /var/log/pods/*/*/0.log && sync', /logged-4711/)
})

test('the raw disk holds no marker, and the TPM unlocks it after a power cut', async () => {
  await machine.powerOff()
  // This text of /etc/os-release shows that the search reads the disk.
  const plain = 'VERSION_CODENAME'
  const patterns = [plain, ...markers].map((one) => `-e ${one}`).join(' ')
  const search = `tr -s '\\0' '\\n' <${machine.directory}/storage/disk | grep -aoF ${patterns} | sort -u`
  expect((await run(['sh', '-c', search], { timeoutMs: 600_000 })).stdout).toBe(`${plain}\n`)
  await bootWith('first')
  await untilStarts(2)
  console.log(await machine.output('journalctl -b -u skein -o short-monotonic | grep -E "Start|unlocked"; sync'))
})

test('with another TPM the machine boots but stays locked; the recovery key opens it and enrols that TPM', async () => {
  await bootWith('second')
  expect(await machine.until('skein status; true', /the TPM failed/)).toContain('locked')
  await machine.until('sleep 2; systemctl show -p StatusText skein', /locked/)
  await machine.output(`echo ${recoveryKey} | skein unlock`)
  await untilStarts(3)
  expect(await machine.output('skein lock test')).toMatch(/unlocks by +tpm/)
  await machine.output('rm -rf /var/lib/skein/snapshots; skein uninstall --data --volumes')
  expect((await machine.run('ls -A /var/lib/skein /var/log/pods')).stdout).not.toMatch(/skein-encrypted|records/)
})
