/** Records when the cluster gives up each pod, as one server's API shows it. */
import type { Subprocess } from 'bun'
import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import type { Server } from '../../lab/server.ts'
import { peerOf } from './lan.ts'

export class Evictions implements Disposable {
  /** When each `POD@NODE` was first seen as deleted or terminating. */
  readonly atMs: Record<string, number> = {}
  #watch: Subprocess<'ignore', 'pipe', 'ignore'> | undefined
  #isOpen = true

  constructor(server: Server) {
    void this.#follow(server)
  }

  async #follow({ host, kubeconfig }: Server): Promise<void> {
    const path = '/api/v1/pods?labelSelector=app&resourceVersion=0&watch=true'
    for (; this.#isOpen; await Bun.sleep(200)) {
      const command = host.command(['kubectl', '--kubeconfig', kubeconfig, 'get', '--raw', path])
      this.#watch = Bun.spawn(command, { stdin: 'ignore', stdout: 'pipe', stderr: 'ignore' })
      let rest = ''
      for await (const bytes of this.#watch.stdout) {
        const lines = (rest + Buffer.from(bytes).toString()).split('\n')
        rest = lines.pop()!
        for (const line of lines) this.#note(JSON.parse(line))
      }
    }
  }

  #note({ type, object }: { type: string; object: Pod }): void {
    if (type === 'DELETED' || object.metadata?.deletionTimestamp) this.atMs[peerOf(object)] ??= Date.now()
  }

  [Symbol.dispose](): void {
    this.#isOpen = false
    this.#watch?.kill()
  }
}
