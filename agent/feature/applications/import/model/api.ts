import { parseExactJson } from '../../../../../api/object/long-number.ts'
import type { ApiObject } from '../../../../../api/object/object.ts'
import { CommandError } from '../../../../framework/command.ts'

export interface Reply {
  code: number
  text: string
  warning?: string
}

/** A PATCH is a merge patch. */
export type Send = (method: string, path: string, body?: string) => Promise<Reply>

export interface ServedResource {
  name: string
  kind: string
  verbs: string[]
}

export class Refusal extends CommandError {
  readonly code: number

  constructor({ code, text }: Reply) {
    super(String(text.startsWith('{') ? JSON.parse(text).message : `status ${code}`).slice(0, 500))
    this.code = code
  }
}

export const isRefusal = (error: unknown, ...codes: number[]): error is Refusal =>
  error instanceof Refusal && codes.includes(error.code)

export const basePath = (apiVersion: string): string => `/${apiVersion.includes('/') ? 'apis' : 'api'}/${apiVersion}`

/** A Kubernetes API, of the source or of Skein. */
export class Api {
  constructor(readonly send: Send) {}

  async request<Result = ApiObject>(method: string, path: string, body?: object): Promise<Result> {
    const reply = await this.send(method, path, body && JSON.stringify(body))
    if (reply.code >= 300) throw new Refusal(reply)
    return parseExactJson(reply.text) as Result
  }

  find<Result = ApiObject>(path: string): Promise<Result | undefined> {
    return this.request<Result>('GET', path).catch((error) =>
      isRefusal(error, 404) ? undefined : Promise.reject(error),
    )
  }

  async list(path: string, labelSelector = ''): Promise<ApiObject[]> {
    const all: ApiObject[] = []
    let next = ''
    do {
      const query = new URLSearchParams({ limit: '200', labelSelector, continue: next })
      const page = await this.request<{ items?: ApiObject[]; metadata: { continue?: string } }>(
        'GET',
        `${path}?${query}`,
      )
      all.push(...(page.items ?? []))
      next = page.metadata.continue ?? ''
    } while (next)
    return all
  }

  async resources(apiVersion: string): Promise<ServedResource[]> {
    return (await this.find<{ resources?: ServedResource[] }>(basePath(apiVersion)))?.resources ?? []
  }
}
