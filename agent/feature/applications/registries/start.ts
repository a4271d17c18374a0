import { setTimeout } from 'node:timers/promises'
import type { LocalApi } from '../../../../api/local/local-api.ts'
import type { Replica } from '../../../../api/remote/replica.ts'
import { secrets } from '../../../../api/schema/generated/resources.ts'
import type { ComponentSources } from '../../../cluster/component-options.ts'
import type { Started } from '../../../framework/feature.ts'
import type { ValueOf } from '../../../framework/flags.ts'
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

type Gives = Required<Pick<WorkerOptions, 'preparePull' | 'hasRewrites'>>

export async function start(node: Needs & { localApi: LocalApi }): Promise<Started<Gives>> {
  const selection = { namespace: settingsNamespace, name: registriesSecret, log: node.log }
  const { registry } = node.localApi
  const informer = createInformerOnUse(registry, node.localApi.client('system:skein:registries'), secrets, selection)
  return open(node, informer, {
    secret: () => informer.list().find(({ type }) => type === 'Opaque'),
    hasSafeguards: () => hasSafeguards(registry.view()),
  })
}

/** An edge node may not read the cluster's Secret, so it has only its own file. */
export async function startOnEdge(node: Needs & { apiReplica: Replica }): Promise<Started<Gives>> {
  const { apiReplica } = node
  const source = { synced: () => apiReplica.loaded, stop() {} }
  return open(node, source, {
    secret: () => undefined,
    hasSafeguards: () => enablesSafeguards(apiReplica.get('configmaps', settingsNamespace, safeguardsConfigMap)),
  })
}

function open(
  { options, directory }: Needs,
  source: Pick<InformerOnUse<never>, 'synced' | 'stop'>,
  stored: Pick<NodeRegistriesOptions, 'secret' | 'hasSafeguards'>,
): Started<Gives> {
  const registries = new NodeRegistries({ ...localOptions(options, directory), ...stored })
  let synced: Promise<unknown> | undefined
  return {
    gives: {
      hasRewrites: () => registries.hasRewrites,
      async preparePull(image, directories, containerd) {
        synced ??= Promise.race([source.synced(), setTimeout(syncTimeoutMs, undefined, { ref: false })])
        await synced
        const credentials = await registries.prepare(image, directories)
        // A rewrite is a redirect from loopback. The destination policy refuses it if the mirror is private or has no TLS.
        await containerd?.allowAllRedirects(registries.hasRewrites)
        return credentials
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
      source.stop()
      return registries.stop()
    },
  }
}
