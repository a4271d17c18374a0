import type { CallWebhook } from '../resource/call-webhook.ts'
import type { Registry } from '../resource/registry.ts'
import { services } from '../schema/generated/resources.ts'
import type { WebhookClient } from '../webhook/client.ts'
import type { PodStreams } from './pod/pod-streams.ts'
import { serviceTarget } from './proxy/target.ts'

/**
 * Has webhooks called from this node: their services by way of the nodes of their pods, as the proxies do. What calls
 * them is loaded with the first call. Returns how to end the connections that are kept.
 */
export function reachWebhooks(registry: Registry, podStreams: PodStreams): () => void {
  let client: Promise<WebhookClient> | undefined
  const dial = async (namespace: string, name: string, port: number) => {
    const definition = registry.definitionOf(services)
    const target = await serviceTarget(
      registry,
      definition,
      namespace,
      `${name}:${port}`,
      Math.random(),
      () => {},
      podStreams,
    )
    return await podStreams.portForward(target.pod, target.port, true)
  }
  const call: CallWebhook = async (config, value, options) => {
    client ??= import('../webhook/client.ts').then((module) => new module.WebhookClient(dial))
    return await (await client).post(config, value, options)
  }
  registry.callWebhook = call
  return () => void client?.then((opened) => opened.close())
}
