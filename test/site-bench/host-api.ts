import assert from 'node:assert/strict'
import { join } from 'node:path'
import type { Server } from '../lab/server.ts'

export const configMapsPath = '/api/v1/namespaces/retail/configmaps'
const ports = { main: 6443, site: 6442 }

export interface ApiRequest {
  method: 'GET' | 'POST' | 'PATCH' | 'DELETE'
  path: string
  body?: object
}

export interface ApiResponse {
  /** 0 without a response. */
  status: number
  body: unknown
}

/** An administrator's client on a server. Unlike kubectl, it costs little CPU and never repeats a write. */
export class HostApi {
  readonly #child: Bun.Subprocess
  readonly #waiting = new Map<number, (response: ApiResponse) => void>()
  #nextId = 0

  constructor({ host, kubeconfig }: Server, context: keyof typeof ports) {
    const program = [process.execPath, join(import.meta.dir, 'api-program.ts'), kubeconfig, `${ports[context]}`]
    this.#child = Bun.spawn(host.command(program), {
      env: { PATH: process.env.PATH },
      ipc: ([id, response]) => this.#waiting.get(id)?.(response),
      onExit: () => {
        for (const resolve of this.#waiting.values()) resolve({ status: 0, body: 'the client has exited' })
      },
    })
  }

  send(request: ApiRequest): Promise<ApiResponse> {
    const id = this.#nextId++
    return new Promise<ApiResponse>((resolve) => {
      this.#waiting.set(id, resolve)
      this.#child.send([id, request])
    }).finally(() => this.#waiting.delete(id))
  }

  /** Throws unless the request succeeds. */
  async call<T>(method: ApiRequest['method'], path: string, body?: object): Promise<T> {
    const response = await this.send({ method, path, body })
    if (!isSuccess(response)) assert.fail(`${method} ${path}: ${JSON.stringify(response)}`)
    return response.body as T
  }

  [Symbol.dispose](): void {
    this.#child.kill()
  }
}

export const isSuccess = ({ status }: ApiResponse): boolean => status >= 200 && status < 300
