/** The kinds of streams. Each throws if its client would report a failure, and otherwise returns what was wrong. */
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { output } from '../../lab/command.ts'
import type { Random } from '../../random/random.ts'
import { lineBytes, shells, streamText, textBytes } from './pod.ts'
import { commandProtocols, forwardProtocols, type Protocol } from './protocols.ts'
import { bodyOf, messagesOf, openWebSocket, type Wire } from './wire.ts'

export interface Turn {
  random: Random
  sizeBytes: number
  connect(): Wire
  /** The command, with its flags for the chosen server. */
  kubectl: string[]
  /** The pod's `/data`. */
  directory: string
}

/** Resolves with undefined if every byte and the exit code were right. */
export type Kind = (turn: Turn) => Promise<string | undefined>

const text = streamText()
const podPath = '/api/v1/namespaces/default/pods/streams'

function difference(chunks: Uint8Array[], expected: Buffer): string | undefined {
  const got = Buffer.concat(chunks)
  if (got.equals(expected)) return undefined
  return got.length === expected.length ? 'wrong bytes' : `${got.length} of ${expected.length} bytes`
}

async function* inChunks(bytes: Buffer): AsyncGenerator<Buffer> {
  for (let at = 0; at < bytes.length; at += 32_768) yield bytes.subarray(at, at + 32_768)
}

async function exchange(protocol: Protocol, wire: Wire, path: string, input?: Buffer) {
  const [stdout, stderr]: [Uint8Array[], Uint8Array[]] = [[], []]
  const exitCode = await protocol(wire, path, {
    input: input && inChunks(input),
    onOutput: (bytes) => stdout.push(bytes),
    onErrorOutput: (bytes) => stderr.push(bytes),
  })
  return { stdout, stderr, exitCode }
}

const exec =
  (protocol: Protocol): Kind =>
  async ({ random, sizeBytes, connect }) => {
    const [stdin, errorBytes, code] = [random.chance(0.5), random.pick([0, 0, 7, 70_000]), random.pick([0, 0, 3])]
    const expected = text.subarray(0, sizeBytes)
    const copy = stdin ? 'cat' : `head -c ${sizeBytes} /data/text`
    // The silent child is left behind if only the command is killed.
    const script = `sleep 9999 >&- 2>&- & ${copy}; head -c ${errorBytes} /data/text >&2; kill $!; exit ${code}`
    const query = `container=main&stdin=${stdin}&stdout=1&stderr=1&command=sh&command=-c&command=${encodeURIComponent(script)}`
    const got = await exchange(protocol, connect(), `${podPath}/exec?${query}`, stdin ? expected : undefined)
    if (got.exitCode !== code) return `exit code ${got.exitCode} instead of ${code}`
    return difference(got.stdout, expected) ?? difference(got.stderr, text.subarray(0, errorBytes))
  }

const shellTurns = new Map(shells.map((name) => [name, Promise.resolve<unknown>(undefined)]))

/** The client detaches when it has its output. What comes before its marker is the rest of an earlier client's. */
const attach =
  (protocol: Protocol): Kind =>
  ({ random, sizeBytes, connect }) => {
    const [shell, marker] = [random.pick(shells), `<${random.below(1e9)}>`]
    const run = async () => {
      const chunks: Uint8Array[] = []
      const complete = Promise.withResolvers<void>()
      let tail = ''
      async function* input(): AsyncGenerator<Buffer> {
        yield Buffer.from(`printf '${marker}'; head -c ${sizeBytes} /data/text; printf '${marker}.'\n`)
        await complete.promise
      }
      const onOutput = (bytes: Uint8Array) => {
        chunks.push(bytes)
        tail = (tail + Buffer.from(bytes.subarray(-20))).slice(-20)
        if (tail.endsWith(`${marker}.`)) complete.resolve()
      }
      const path = `${podPath}/attach?container=${shell}&stdin=1&stdout=1&stderr=1`
      await protocol(connect(), path, { input: input(), onOutput, onErrorOutput() {} })
      const all = Buffer.concat(chunks)
      const expected = Buffer.concat([Buffer.from(marker), text.subarray(0, sizeBytes), Buffer.from(`${marker}.`)])
      return difference([all.subarray(Math.max(0, all.indexOf(marker)))], expected)
    }
    const result = shellTurns.get(shell)!.then(run, run)
    shellTurns.set(shell, result)
    return result
  }

const forward =
  (protocol: Protocol): Kind =>
  async ({ sizeBytes, connect }) => {
    const expected = text.subarray(0, sizeBytes)
    return difference((await exchange(protocol, connect(), `${podPath}/portforward`, expected)).stdout, expected)
  }

const linesOf = (sizeBytes: number): number => Math.ceil(sizeBytes / lineBytes)
const tailOf = (sizeBytes: number): Buffer => text.subarray(textBytes - linesOf(sizeBytes) * lineBytes)

/** A client that follows the log leaves when it has all lines. */
const logs =
  (open: (wire: Wire, path: string) => Promise<AsyncIterable<Buffer>>): Kind =>
  async ({ random, sizeBytes, connect }) => {
    const [follow, expected, chunks] = [sizeBytes > 0 && random.chance(0.3), tailOf(sizeBytes), [] as Buffer[]]
    const path = `${podPath}/log?container=main&follow=${follow}&tailLines=${linesOf(sizeBytes)}`
    let leftBytes = expected.length
    for await (const chunk of await open(connect(), path)) {
      chunks.push(chunk)
      leftBytes -= chunk.length
      if (follow && leftBytes <= 0) break
    }
    return difference(chunks, expected)
  }

const kubectlKinds = (env: Record<string, string>): Record<string, Kind> => ({
  async exec({ kubectl, sizeBytes }) {
    const expected = text.subarray(0, sizeBytes)
    const command = [...kubectl, 'exec', '-i', '-c', 'main', 'streams', '--', 'cat']
    return difference([Buffer.from(await output(command, { env, stdin: expected.toString() }))], expected)
  },
  async cp({ kubectl, sizeBytes, directory, random }) {
    const name = `copy-${random.below(1e9)}`
    const [sent, stored, fetched] = ['sent', 'stored', 'fetched'].map((end) => join(directory, `${name}-${end}`))
    const [expected, remote] = [text.subarray(0, sizeBytes), `streams:/data/${name}-stored`]
    try {
      await Bun.write(sent!, expected)
      await output([...kubectl, 'cp', '-c', 'main', sent!, remote], { env })
      const wrong = difference(
        [
          await Bun.file(stored!)
            .bytes()
            .catch(() => Buffer.from('?')),
        ],
        expected,
      )
      if (wrong) return `upload: ${wrong}`
      await output([...kubectl, 'cp', '-c', 'main', remote, fetched!], { env })
      return difference(
        [
          await Bun.file(fetched!)
            .bytes()
            .catch(() => Buffer.from('?')),
        ],
        expected,
      )
    } finally {
      for (const file of [sent, stored, fetched]) await rm(file!, { force: true })
    }
  },
})

type Weighted = [name: string, weight: number, kind: Kind]

const variants = <T>(name: string, weight: number, all: Record<string, T>, kindOf: (one: T) => Kind): Weighted[] =>
  Object.entries(all).map(([variant, one]) => [`${name} ${variant}`, weight, kindOf(one)])

/** The weights are percentages. kubectl is rare, because starting it costs more than most streams. */
export const kinds: Weighted[] = [
  ...variants('exec', 17, commandProtocols, exec),
  ...variants('attach', 6, commandProtocols, attach),
  ...variants('port-forward', 9, forwardProtocols, forward),
  ['logs http', 11, logs((wire, path) => wire.request('GET', path).then(() => bodyOf(wire)))],
  ['logs websocket', 11, logs((wire, path) => openWebSocket(wire, path, 'binary.k8s.io').then(() => messagesOf(wire)))],
  ...variants('kubectl websocket', 1, kubectlKinds({}), (kind) => kind),
  ...variants('kubectl spdy', 1, kubectlKinds({ KUBECTL_REMOTE_COMMAND_WEBSOCKETS: 'false' }), (kind) => kind),
  [
    'kubectl logs',
    1,
    async ({ kubectl, sizeBytes }) => {
      const log = await output([...kubectl, 'logs', '-c', 'main', 'streams', `--tail=${linesOf(sizeBytes)}`])
      return difference([Buffer.from(log)], tailOf(sizeBytes))
    },
  ],
]
