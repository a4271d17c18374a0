import { setTimeout } from 'node:timers/promises'
import type { Client } from '../../../../api/client/client.ts'
import type { LocalApi } from '../../../../api/local/local-api.ts'
import { configmaps, secrets } from '../../../../api/schema/generated/resources.ts'
import type { ComponentSources } from '../../../cluster/component-options.ts'
import type { Started } from '../../../framework/feature.ts'
import type { ValueOf } from '../../../framework/flags.ts'
import type { CacheSource } from '../../../framework/lifecycle/first-object.ts'
import { createInformerOnUse, type InformerOnUse } from '../../../framework/lifecycle/informer-on-use.ts'
import { gauge } from '../../../framework/metrics.ts'
import {
  enablesSafeguards,
  hasSafeguards,
  safeguardsConfigMap,
  settingsNamespace,
} from '../../../framework/settings.ts'
import type { WorkerOptions } from '../../../worker/worker-options.ts'
import type { registryFlags } from './flags.ts'
import { localOptions, NodeRegistries, type NodeRegistriesOptions } from './node-registries.ts'
import { registriesSecret } from './settings.ts'

interface Needs extends ComponentSources {
  options: ComponentSources['options'] & ValueOf<typeof registryFlags>
}

/** A node whose store cannot be read must still pull images. */
const syncTimeoutMs = 10_000

const user = 'system:skein:registries'

type Gives = Required<Pick<WorkerOptions, 'preparePull'>>

export async function start(node: Needs & { localApi: LocalApi }): Promise<Started<Gives>> {
  const selection = { namespace: settingsNamespace, name: registriesSecret, log: node.log }
  const { registry } = node.localApi
  const informer = createInformerOnUse(registry, node.localApi.client(user), secrets, selection)
  return open(node, informer, {
    secret: () => informer.list().find(({ type }) => type === 'Opaque'),
    hasSafeguards: () => hasSafeguards(registry.view()),
  })
}

/** An edge node may not read the cluster's Secret, so it has only its own file. */
export async function startOnEdge(
  node: Needs & { siteClient(user: string): Client; apiReplica: CacheSource },
): Promise<Started<Gives>> {
  const selection = { namespace: settingsNamespace, name: safeguardsConfigMap, log: node.log }
  const informer = createInformerOnUse(node.apiReplica, node.siteClient(user), configmaps, selection)
  return open(node, informer, { secret: () => undefined, hasSafeguards: () => enablesSafeguards(informer.list()[0]) })
}

function open(
  { options, directory }: Needs,
  informer: Pick<InformerOnUse<never>, 'synced' | 'stop'>,
  stored: Pick<NodeRegistriesOptions, 'secret' | 'hasSafeguards'>,
): Started<Gives> {
  const registries = new NodeRegistries({ ...localOptions(options, directory), ...stored })
  let synced: Promise<unknown> | undefined
  return {
    gives: {
      async preparePull(image, directories) {
        synced ??= Promise.race([informer.synced(), setTimeout(syncTimeoutMs, undefined, { ref: false })])
        await synced
        return registries.prepare(image, directories)
      },
    },
    metrics: () => [
      gauge(
        'skein_registries_mirrored',
        'Registries that have an entry under mirrors in registries.yaml.',
        registries.mirroredCount,
      ),
    ],
    warnings: () => registries.warnings(),
    risks: () => ({ risks: registries.risks() }),
    stop() {
      informer.stop()
      return registries.stop()
    },
  }
}
