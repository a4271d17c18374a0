/** An administrator's client. It watches instead of polling, so that waiting does not load the server. */
import { read } from './bench-host.ts'

const patienceMs = 120_000

/** Repeats the check, and returns when it first held, by `performance.now()`. */
export async function poll(what: string, stepMs: number, holds: () => unknown): Promise<number> {
  const deadlineMs = performance.now() + patienceMs
  while (!(await holds())) {
    if (performance.now() > deadlineMs) throw new Error(`timed out waiting for ${what}`)
    await Bun.sleep(stepMs)
  }
  return performance.now()
}

export class Api {
  #tls: Bun.TLSOptions | undefined

  constructor(readonly kubeconfig: string) {}

  async call<T>(method: 'POST' | 'PATCH' | 'DELETE', path: string, body?: object): Promise<T> {
    const headers = { 'content-type': `application/${method === 'PATCH' ? 'strategic-merge-patch+' : ''}json` }
    return (await this.#request(path, { method, headers, body: JSON.stringify(body) })).json() as Promise<T>
  }

  /** Waits until the API serves. */
  async watch<T extends Named>(path: string): Promise<Watch<T>> {
    let response: Response | undefined
    await poll(`a watch of ${path}`, 50, async () => {
      response = await this.#request(`${path}?watch=1&resourceVersion=0`, {}).catch(() => undefined)
      return response
    })
    return new Watch<T>(response!)
  }

  async #request(path: string, init: RequestInit): Promise<Response> {
    const pem = (name: string) =>
      atob(new RegExp(`client-${name}-data"?: *"?([\\w+/=]+)`).exec(read(this.kubeconfig))![1]!)
    this.#tls ??= { cert: pem('certificate'), key: pem('key'), rejectUnauthorized: false }
    const response = await fetch(`https://127.0.0.1:6443${path}`, {
      ...init,
      tls: this.#tls,
      timeout: false,
    } as RequestInit)
    if (!response.ok) throw new Error(`${init.method} ${path}: ${await response.text()}`)
    return response
  }
}

interface Named {
  metadata?: { name?: string }
}

export class Watch<T extends Named> {
  readonly objects = new Map<string, T>()
  readonly #waiting = new Set<() => void>()

  constructor(response: Response) {
    // A power cut breaks the watch.
    this.#follow(response).catch(() => {})
  }

  /** Returns when the condition first held, by `performance.now()`. */
  until(what: string, holds: (objects: Map<string, T>) => unknown): Promise<number> {
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => reject(new Error(`timed out waiting for ${what}`)), patienceMs)
      const check = (): void => {
        if (!holds(this.objects)) return
        clearTimeout(timer)
        this.#waiting.delete(check)
        resolve(performance.now())
      }
      this.#waiting.add(check)
      check()
    })
  }

  async #follow(response: Response): Promise<void> {
    let rest = ''
    for await (const chunk of response.body!.pipeThrough(new TextDecoderStream())) {
      const lines = (rest + chunk).split('\n')
      rest = lines.pop()!
      for (const { type, object } of lines.map((line) => JSON.parse(line) as { type: string; object: T })) {
        if (type === 'DELETED') this.objects.delete(object.metadata!.name!)
        else if (type !== 'ERROR') this.objects.set(object.metadata!.name!, object)
        for (const check of this.#waiting) check()
      }
    }
  }
}
