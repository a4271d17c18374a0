import { DecodeError, parseJson } from '../codec/json/json.ts'
import { type CallWebhook, WebhookCallError } from '../resource/call-webhook.ts'
import { KeepAliveConnection, type WebhookResponse } from './connection.ts'
import { type Destination, destinationOf, type ServiceDialer } from './destination.ts'

/** Connections that wait for the next call, for each webhook. */
const maxIdle = 8
const maxIdleMs = 90_000

/**
 * Asks webhooks over HTTPS, on connections that are kept. What one costs is bounded by the call's timeout and by
 * `maxAnswerBytes` of the connection. Redirects are not followed: they would lead where the configuration does not say.
 * Upstream: ClientManager of k8s.io/apiserver/pkg/util/webhook.
 */
export class WebhookClient {
  readonly #dial: ServiceDialer
  readonly #idle = new Map<string, KeepAliveConnection[]>()

  constructor(dial: ServiceDialer) {
    this.#dial = dial
  }

  readonly post: CallWebhook = async (config, value, { timeoutMs, tellsTimeout = false }) => {
    const destination = destinationOf(config, this.#dial)
    const query = tellsTimeout ? `?timeout=${Math.ceil(timeoutMs / 1000)}s` : ''
    const failed = (reason: string) => new WebhookCallError(`Post "${destination.url}${query}": ${reason}`)
    let timer: ReturnType<typeof setTimeout> | undefined
    const late = new AbortController()
    const timeout = new Promise<never>((_, reject) => {
      timer = setTimeout(() => {
        reject(failed('context deadline exceeded'))
        late.abort()
      }, timeoutMs)
    })
    try {
      const body = Buffer.from(JSON.stringify(value))
      const answer = await Promise.race([this.#exchange(destination, query, body, late.signal), timeout])
      return parsed(answer)
    } catch (error) {
      if (error instanceof WebhookCallError) throw error
      throw failed(error instanceof Error ? error.message : String(error))
    } finally {
      clearTimeout(timer)
    }
  }

  /** Ends the connections that wait. */
  close(): void {
    for (const connections of this.#idle.values()) for (const connection of connections) connection.close()
    this.#idle.clear()
  }

  async #exchange(destination: Destination, query: string, body: Buffer, late: AbortSignal): Promise<WebhookResponse> {
    const target = `${destination.path}${query}`
    const kept = this.#take(destination.key)
    if (kept) {
      const answer = await this.#ask(kept, destination, target, body, late).catch((error: unknown) => {
        // The other side may have closed it while it waited: then nobody has read the question.
        if (kept.hasHeard || late.aborted) throw error
      })
      if (answer) return answer
    }
    const connection = await KeepAliveConnection.open(destination, late)
    return await this.#ask(connection, destination, target, body, late)
  }

  async #ask(
    connection: KeepAliveConnection,
    { key, authority }: Destination,
    target: string,
    body: Buffer,
    late: AbortSignal,
  ): Promise<WebhookResponse> {
    const end = () => connection.close()
    late.addEventListener('abort', end, { once: true })
    try {
      const answer = await connection.post(authority, target, body)
      if (answer.isReusable) this.#keep(key, connection)
      else connection.close()
      return answer
    } catch (error) {
      connection.close()
      throw error
    } finally {
      late.removeEventListener('abort', end)
    }
  }

  #take(key: string): KeepAliveConnection | undefined {
    const waiting = this.#idle.get(key)
    const connection = waiting?.pop()
    if (waiting?.length === 0) this.#idle.delete(key)
    connection?.wake()
    return connection
  }

  #keep(key: string, connection: KeepAliveConnection): void {
    const waiting = this.#idle.get(key) ?? []
    if (waiting.length >= maxIdle) {
      connection.close()
      return
    }
    waiting.push(connection)
    this.#idle.set(key, waiting)
    connection.rest(maxIdleMs, () => {
      const left = (this.#idle.get(key) ?? []).filter((other) => other !== connection)
      if (left.length > 0) this.#idle.set(key, left)
      else this.#idle.delete(key)
    })
  }
}

/** Upstream: transformResponse of client-go's requests, and NewGenericServerResponse. */
function parsed({ status, text }: WebhookResponse): unknown {
  if (status < 200 || status > 206) {
    if (status === 404) throw new WebhookCallError('the server could not find the requested resource', status)
    const said = text.trim().slice(0, 2048)
    throw new WebhookCallError(
      status >= 500
        ? `an error on the server (${JSON.stringify(said || 'unknown')}) has prevented the request from succeeding`
        : `the server responded with the status code ${status} but did not return more information`,
      status,
    )
  }
  try {
    return parseJson(text).value
  } catch (error) {
    if (error instanceof DecodeError) throw new WebhookCallError(error.message)
    throw error
  }
}
