/** The file server of shared volumes with the kernel's client. The tests build on each other. */
import '../../lab/needs-root.ts'
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Machine } from '../../lab/machine.ts'
import { until } from '../../lab/until.ts'
import { FileServerLab, serverAddress } from './file-server-lab.ts'

setDefaultTimeout(600_000)
const lab = new FileServerLab()
let one: Machine
let two: Machine

beforeAll(async () => {
  await lab.open(2)
  one = lab.machines[1]!
  two = lab.machines[2]!
  await lab.createImage('a', '600M')
  await lab.serve('a')
})
afterAll(() => lab.remove())

const asUser = (groups: string) => `setpriv --reuid 1000 --regid 1000 --groups ${groups}`
const canLock = async (client: Machine, file: string) =>
  (await client.run(`flock --nonblock ${file} true`)).exitCode === 0

/** Locks /v/NAME. Once /NAME.go exists, it writes to that file, and prints the result to /NAME.log. */
async function holdLock(client: Machine, name: string): Promise<void> {
  const holder = `exec 3>/v/${name}; flock 3; echo locked; until [ -e /${name}.go ]; do sleep 1; done
    echo word | dd conv=fsync status=none >&3; echo status $?`
  await client.output(`setsid bash -c '${holder}' </dev/null >/${name}.log 2>&1 &`)
  await client.until(`cat /${name}.log`, /locked/)
}

async function expectLockKept(client: Machine, other: Machine, name: string): Promise<void> {
  // Creating a file waits for the end of the grace period.
  await other.output(`touch /v/after-${name}`)
  expect(await canLock(other, `/v/${name}`)).toBe(false)
  await client.output(`touch /${name}.go`)
  expect(await client.until(`cat /${name}.log`, /status/)).toBe('locked\nstatus 0')
}

let moves = 0

/** The image comes back with other device numbers, as on the other node of a mirror. */
async function cutPower(): Promise<void> {
  await lab.server.powerOff()
  await lab.server.boot()
  await lab.server.output(`modprobe loop; for n in $(seq ${++moves}); do
    truncate -s 1M /tmp/loop$n; losetup --find /tmp/loop$n; mount --mkdir -t tmpfs other /tmp/other$n; done`)
  await lab.mountImage('a')
}

test('it listens on one port, and a first client keeps its lock through a power cut', async () => {
  expect(await lab.server.output("ss -Hlntup | grep skein-nfs | awk '{print $1, $5}'")).toBe(
    `tcp [::ffff:${serverAddress}]:20490`,
  )
  for (const client of [one, two]) await lab.mount(client, '/v')
  expect(await one.output('ls -A /v')).toBe('')
  await holdLock(one, 'first')
  await cutPower()
  await lab.serve('a')
  await expectLockKept(one, two, 'first')
})

test('owners are numbers, root is not squashed, and groups give access', async () => {
  await one.output(`set -e; mkdir /v/group; chown 12345:2000 /v/group; chmod 2770 /v/group
    ${asUser('2000')} touch /v/group/file`)
  expect(await two.output('stat -c "%u:%g %a" /v/group /v/group/file')).toBe('12345:2000 2770\n1000:2000 644')
  expect((await two.run(`${asUser('3000')} touch /v/group/other`)).stdout).toContain('Permission denied')
})

test('every acknowledged change of a directory or an attribute survives a power cut', async () => {
  const changes = [
    // These two may sync the whole file system, which would hide a fault in the steps before them.
    'mkfifo new',
    'ln -s old new',
    'mkdir new',
    'touch new',
    'ln old new',
    'mv old new',
    'mv old below',
    'rm old',
    'rmdir below',
    'chmod 600 old',
    'chown 7:8 old',
    'touch -d 2001-01-01 old',
    'truncate -s 2 old',
    ': > old',
    'fallocate -l 8192 old',
  ]
  const inOwnFolder = (script: string, index: number) =>
    `mkdir -p /v/changes/${index}; cd /v/changes/${index}; ${script}`
  await one.output(changes.map((_, index) => inOwnFolder('mkdir below; echo word > old', index)).join('\n'))
  await lab.server.output('sync')
  const list = (top: string) =>
    `cd ${top}/changes; find . -type d -printf '%p\\n' -o -printf '%p %y %m %U:%G %s %TY\\n' | sort`
  const before = await one.output(`set -e; ${changes.map(inOwnFolder).join('\n')}; ${list('/v')}`)
  await cutPower()
  const after = await lab.server.output(list('/a/data'))
  await lab.serve('a')
  expect(after).toBe(before)
})

test('two writers lose nothing and get no error through a stop, a kill and power cuts', async () => {
  const clients = [one, two]
  const writer = readFileSync(join(import.meta.dir, 'writer.pl'), 'utf8')
  for (const [index, client] of clients.entries())
    await client.output(
      `cat > /writer.pl <<'END'\n${writer}END\nsetsid perl /writer.pl w${index} </dev/null >/log 2>&1 &`,
    )
  const progress = (client: Machine) =>
    client.output(`end=$(($(wc -l < /log) + 5))
      until [ $(wc -l < /log) -ge $end ]; do pgrep perl || { tail -3 /log; exit 1; }; sleep 0.5; done`)
  await holdLock(two, 'held')
  await Promise.all(clients.map(progress))
  for (const fault of [() => lab.stop('TERM'), () => lab.stop('KILL'), cutPower, cutPower]) {
    await fault()
    const startMs = performance.now()
    await lab.serve('a')
    await Promise.all(clients.map(progress))
    console.log(`both clients wrote again ${Math.round((performance.now() - startMs) / 1000)} s after the start`)
  }
  await expectLockKept(two, one, 'held')
  let total = 0
  for (const [index, client] of clients.entries()) {
    const numbers = (await client.until('touch /stop; cat /log', /done/, 120_000)).split('\n').slice(0, -1)
    expect(await lab.server.output(`cat /a/data/w${index}/* | sort -n`)).toBe(numbers.join('\n'))
    total += numbers.length
  }
  expect(await one.output('cat /v/counter')).toBe(`${total}`)
})

test('its memory is below 60 MB again after large writes and a large listing', async () => {
  await lab.server.output('mkdir /a/data/many; cd /a/data/many; seq 40000 | xargs touch')
  await lab.stop('TERM')
  await lab.serve('a')
  const write = (client: Machine, index: number) =>
    client.output(`dd if=/dev/zero of=/v/large${index} bs=1M count=128 conv=fsync && rm /v/large${index}`)
  await Promise.all([one, two].map(write))
  expect(await one.output('ls -U /v/many | wc -l')).toBe('40000')
  await until('the server has freed its buffers', async () => (await lab.residentMb()) < 60, 60_000)
  console.log(`the server has ${await lab.residentMb()} MB`)
  await lab.server.output('rm -r /a/data/many; sync')
})

test('a full volume gives clients an error, and its server still records new clients and recovers locks', async () => {
  await one.output('umount /v')
  await lab.server.until('ls /a/state/v4recov/* | grep -c host2 || true', /^0$/)
  await two.output('mkdir /v/rest; touch /v/full')
  expect((await two.run('dd if=/dev/zero of=/v/large bs=1M count=700 conv=fsync')).stdout).toContain('No space left')
  // A failed write leaves a few free blocks.
  const fillUp = () => lab.server.output('sync; while mktemp -d -p /a/data/rest; do :; done; sync')
  await fillUp()
  await lab.mount(one, '/v')
  await holdLock(one, 'full')
  await fillUp()
  for (const fault of [() => lab.stop('KILL'), cutPower]) {
    await fault()
    await lab.serve('a')
    // This waits for the end of the grace period.
    await two.output('cat /v/held')
  }
  await two.output('rm -r /v/large /v/rest')
  await expectLockKept(one, two, 'full')
  await two.output('echo word > /v/small && sync /v/small')
})

test("a dead client's lock expires", async () => {
  await holdLock(two, 'dead')
  expect(await canLock(one, '/v/dead')).toBe(false)
  await two.powerOff()
  await one.output('flock --timeout 120 /v/dead true')
})

test('a copy keeps the file handles, but under another export ID they are stale', async () => {
  await holdLock(one, 'copied')
  await lab.stop('TERM')
  await lab.server.output('set -e; umount /a; cp /a.img /b.img')
  await lab.mountImage('b')
  await lab.serve('b')
  await one.output('touch /copied.go')
  expect(await one.until('cat /copied.log', /status/)).toBe('locked\nstatus 0')
  await lab.stop('TERM')
  await lab.serve('b', 2)
  expect((await one.run('stat -f /v')).stdout).toContain('Stale file handle')
  await one.output('umount /v')
  await lab.mount(one, '/v')
  expect(await one.output('cat /v/small')).toBe('word')
})
