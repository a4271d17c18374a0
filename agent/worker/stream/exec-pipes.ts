import { closeSync, constants, openSync } from 'node:fs'
import { join } from 'node:path'
import type { ExecOptions } from '../../../api/server/pod/pod-streams.ts'
import { backoffMs } from '../../../mesh/clock/backoff.ts'
import { StopSignal } from '../../../mesh/concurrency/stop-signal.ts'
import { createFifo } from '../host/mount.ts'

/** How long output that the command's background children hold open must be silent before the session ends. */
const [silentChecks, silenceCheckMs] = [5, 1000]
const chunkBytes = 64 << 10
/** Output that nobody asked for. */
const nowhere = '/dev/null'

const openForReading = (fifo: string): number => openSync(fifo, constants.O_RDONLY | constants.O_NONBLOCK)
const openForWriting = (fifo: string): number => openSync(fifo, constants.O_WRONLY | constants.O_NONBLOCK)

export function hasReader(fifo: string): boolean {
  try {
    closeSync(openForWriting(fifo))
    return true
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENXIO') return false
    throw error
  }
}

/**
 * The FIFOs of one command. Bun 1.5.0: a blocking open or read of a FIFO holds one of few pool threads, and a handful
 * of them stop the process; so they are opened non-blocking, with a second writer that keeps readers from seeing an end
 * before the shim has opened its side. Neither Bun's streams nor its sinks close a descriptor that they were given.
 */
export class ExecPipes {
  readonly paths: { stdin: string; stdout: string; stderr: string }
  #input: number | undefined
  /** Reads nothing. A FIFO without a reader can be neither opened for writing nor written. */
  #ownReader: number | undefined
  /** Holds a duplicate of `#input` until it is ended. */
  #sink: Bun.FileSink | undefined
  readonly #stdout: OutputPipe | undefined
  readonly #stderr: OutputPipe | undefined
  readonly #outputs: OutputPipe[]
  readonly #ended = new StopSignal()

  constructor(folder: string, { stdin, stdout, stderr, tty }: ExecOptions) {
    const make = (name: string, wanted: boolean, otherwise: string) => {
      if (!wanted) return otherwise
      createFifo(join(folder, name))
      return join(folder, name)
    }
    this.paths = {
      stdin: make('0', stdin, ''),
      stdout: make('1', stdout, nowhere),
      // A terminal has one output. containerd 1.7's shim opens both otherwise, also when the path is empty.
      stderr: make('2', stderr && !tty, tty ? '' : nowhere),
    }
    if (stdin) {
      this.#ownReader = openForReading(this.paths.stdin)
      this.#input = openForWriting(this.paths.stdin)
    }
    if (stdout) this.#stdout = new OutputPipe(this.paths.stdout)
    if (stderr && !tty) this.#stderr = new OutputPipe(this.paths.stderr)
    this.#outputs = [this.#stdout, this.#stderr].filter((pipe) => pipe !== undefined)
  }

  /** The shim has opened the outputs now. `closeInput` tells it that no more input comes. */
  open(closeInput: () => Promise<void>) {
    for (const output of this.#outputs) output.release()
    return { stdin: this.#openInput(closeInput), stdout: this.#stdout?.stream, stderr: this.#stderr?.stream }
  }

  /**
   * Call it when the command has exited. Resolves when all output was read, or only the command's children keep it open
   * and write nothing. The shim does not say which is the case, so each check of the silence awaits `askShim`.
   * Time in which the shim or the agent did not run therefore does not count.
   */
  async drain(askShim: () => Promise<unknown>): Promise<void> {
    const ended = Promise.all(this.#outputs.map((output) => output.ended)).then(() => true)
    for (let checks = 0; checks < silentChecks;) {
      const reads = this.#outputs.map((output) => output.pendingRead)
      if (await Promise.race([ended, Bun.sleep(silenceCheckMs)])) return
      if (await Promise.race([ended, askShim().then(() => false)])) return
      checks = this.#outputs.every((output, index) => output.isSilentSince(reads[index])) ? checks + 1 : 0
    }
  }

  #openInput(closeInput: () => Promise<void>): WritableStream<Uint8Array> | undefined {
    if (this.#input === undefined) return undefined
    const writer = Bun.file(this.#input).writer({ highWaterMark: chunkBytes })
    this.#sink = writer
    const finish = async () => {
      if (this.#input === undefined) return
      await this.#ended.race(Promise.resolve(writer.end()))
      await this.#untilShimReads()
      this.#closeInput()
      await closeInput()
    }
    return new WritableStream<Uint8Array>({
      write: async (chunk) => {
        for (let at = 0; at < chunk.length && this.#input !== undefined; at += chunkBytes) {
          writer.write(chunk.slice(at, at + chunkBytes))
          // A command that ends without reading must not hold the writer for ever.
          await this.#ended.race(Promise.resolve(writer.flush()))
        }
      },
      close: finish,
      abort: finish,
    })
  }

  /** The shim opens stdin in the background. If the FIFO were closed before that, its data would be lost and the open would block. */
  async #untilShimReads(): Promise<void> {
    this.#closeOwnReader()
    for (let failures = 1; this.#input !== undefined && !hasReader(this.paths.stdin); failures++)
      await Bun.sleep(backoffMs({ firstMs: 1, maxMs: 1000 }, failures))
  }

  #closeOwnReader(): void {
    if (this.#ownReader !== undefined) closeSync(this.#ownReader)
    this.#ownReader = undefined
  }

  #closeInput(): void {
    this.#closeOwnReader()
    if (this.#input !== undefined) closeSync(this.#input)
    this.#input = undefined
  }

  /** The command has ended: what is still to be written goes nowhere. */
  endInput(): void {
    this.#ended.trigger()
  }

  /** Ends the streams and closes the FIFOs. */
  close(): void {
    this.endInput()
    this.#closeInput()
    // Input that the command has not read fails with EPIPE.
    void Promise.try(() => this.#sink?.end()).catch(() => {})
    for (const output of this.#outputs) void output.end()
  }
}

class OutputPipe {
  readonly #reader: number
  #writer: number | undefined
  readonly stream: ReadableStream<Uint8Array>
  readonly #source: { read(): Promise<{ done: boolean; value?: Uint8Array }>; cancel(): Promise<void> }
  /** Undefined while the stream's reader holds it back. */
  pendingRead: Promise<{ done: boolean; value?: Uint8Array }> | undefined
  readonly #end = Promise.withResolvers<void>()
  #open = true

  constructor(path: string) {
    this.#reader = openForReading(path)
    this.#writer = openForWriting(path)
    this.#source = Bun.file(this.#reader).stream().getReader()
    this.stream = new ReadableStream<Uint8Array>(
      {
        pull: async (controller) => {
          this.pendingRead = this.#source.read()
          const { done, value } = await this.pendingRead
          this.pendingRead = undefined
          if (!done && value) return controller.enqueue(value)
          controller.close()
          this.#close()
        },
        cancel: () => this.end(),
      },
      { highWaterMark: 0 },
    )
  }

  /** Settles when everything was read or nobody reads any more. */
  get ended(): Promise<void> {
    return this.#end.promise
  }

  /** Whether it has ended, or `read` is still pending. Output that its reader holds back is never silent. */
  isSilentSince(read: OutputPipe['pendingRead']): boolean {
    return !this.#open || (read !== undefined && read === this.pendingRead)
  }

  /** Lets the stream end when the shim closes its side. */
  release(): void {
    if (this.#writer !== undefined) closeSync(this.#writer)
    this.#writer = undefined
  }

  async end(): Promise<void> {
    if (!this.#open) return
    // Nothing more is read, and the FIFO must be closed even if the stream has failed.
    await this.#source.cancel().catch(() => {})
    this.#close()
  }

  #close(): void {
    if (!this.#open) return
    this.#open = false
    this.release()
    closeSync(this.#reader)
    this.#end.resolve()
  }
}
