import { badRequest } from '../../../../../api/object/status.ts'
import type { ExecSession } from '../../../../../api/server/pod/pod-streams.ts'

/** The limit of output that is sent but not yet drawn. It is small, so that Ctrl-C stops a flood quickly. */
const maxUnshownBytes = 128 * 1024

/** Connects a browser to a command in a pod until the signal is aborted, with flow control in both directions. */
export class Terminal {
  readonly #input: WritableStreamDefaultWriter<Uint8Array> | undefined
  #isInputWaiting = false
  #unshownBytes = 0
  #wake = () => {}

  constructor(
    private readonly command: ExecSession,
    leave: () => void,
    private readonly signal: AbortSignal,
  ) {
    this.#input = command.stdin?.getWriter()
    // `output` reports this error after the command's output. It does not matter if the browser has left by then.
    command.exit.catch(() => {})
    const close = () => {
      command.close()
      leave()
      this.#wake()
    }
    if (signal.aborted) close()
    else signal.addEventListener('abort', close)
  }

  async *output(): AsyncGenerator<Uint8Array> {
    for await (const bytes of this.command.stdout ?? []) {
      this.#unshownBytes += bytes.length
      yield bytes
      while (this.#unshownBytes > maxUnshownBytes && !this.signal.aborted) {
        await new Promise<void>((resolve) => {
          this.#wake = resolve
        })
      }
    }
    await this.command.exit
  }

  shown(sizeBytes: number): void {
    this.#unshownBytes -= sizeBytes
    this.#wake()
  }

  async type(text: string): Promise<void> {
    if (this.#isInputWaiting) throw badRequest('the previous input is still being processed')
    this.#isInputWaiting = true
    await this.#input?.write(Buffer.from(text))
    this.#isInputWaiting = false
  }

  resize(columns: number, rows: number): void {
    this.command.resize(columns, rows)
  }
}
