import { badRequest } from '../../../../api/object/status.ts'
import type { ExecSession } from '../../../../api/server/pod/pod-streams.ts'

/** Sent and not drawn yet. Little, so that Ctrl-C soon ends a flood. */
const maxUnshownBytes = 128 * 1024

/** A command in a pod for a browser, until the signal. Each side waits for the other. */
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
    // Why it could not be run is told behind its output; where the browser has left before, to nobody.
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
    if (this.#isInputWaiting) throw badRequest('input came before the last one was taken')
    this.#isInputWaiting = true
    await this.#input?.write(Buffer.from(text))
    this.#isInputWaiting = false
  }

  resize(columns: number, rows: number): void {
    this.command.resize(columns, rows)
  }
}
