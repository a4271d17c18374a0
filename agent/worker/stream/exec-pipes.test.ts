import { afterEach, beforeEach, expect, test } from 'bun:test'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { run } from '../../../test/lab/command.ts'
import { until } from '../../../test/lab/until.ts'
import { ExecPipes, hasReader } from './exec-pipes.ts'

let directory: string
let pipes: ExecPipes

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'skein-exec-pipes-'))
  mkdirSync(join(directory, 'exec'))
  pipes = new ExecPipes(join(directory, 'exec'), {
    container: 'main',
    command: [],
    stdin: true,
    stdout: false,
    stderr: false,
    tty: false,
  })
})

afterEach(() => rmSync(directory, { recursive: true }))

async function send(text: string): Promise<void> {
  const writer = pipes.open(async () => {}).stdin!.getWriter()
  await writer.write(Buffer.from(text))
  await writer.close()
}

const untilSent = () => until('the agent has closed its own reader', () => !hasReader(pipes.paths.stdin))

test.each(['short input', ''])(
  'a shim that opens stdin late gets %j and its end',
  async (text) => {
    const sent = send(text)
    await untilSent()
    const shim = Bun.spawn(['cat', pipes.paths.stdin], { timeout: 20_000 })
    expect([await shim.stdout.text(), await shim.exited]).toEqual([text, 0])
    await sent
    pipes.close()
  },
  30_000,
)

test('stdin closes when the command ends without a reader', async () => {
  const sent = send('unread')
  await untilSent()
  expect(await Promise.race([sent, 'waiting'])).toBe('waiting')
  pipes.close()
  await sent
})

test('no descriptor stays open after a command whose stdin never ended', async () => {
  await pipes
    .open(async () => {})
    .stdin!.getWriter()
    .write(Buffer.from('exit\n'))
  // ls fails if any descriptor closes meanwhile, but still lists the others.
  const descriptors = async () => (await run(['ls', '-l', `/proc/${process.pid}/fd`])).stdout
  expect(await descriptors()).toContain(pipes.paths.stdin)
  pipes.close()
  await until('the FIFO is closed', async () => !(await descriptors()).includes(directory), 10_000)
}, 30_000)
