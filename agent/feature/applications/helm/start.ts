import { createInformer } from '../../../../api/client/reflector.ts'
import type { LocalApi } from '../../../../api/local/local-api.ts'
import { jobs, nodes } from '../../../../api/schema/generated/resources.ts'
import type { ComponentSources } from '../../../cluster/component-options.ts'
import type { Started } from '../../../framework/feature.ts'
import { gauge } from '../../../framework/metrics.ts'
import { Reconciler } from '../../../framework/reconciler.ts'
import { embeddedClients } from '../../../payload/embedded.ts'
import { inputsLabel } from './objects.ts'
import { type HelmChart, helmCharts, helmNodeLabel, readyConditionOf, stackOfChart } from './shared/kind.ts'
import { helmChartFailed } from './warnings.ts'

type Needs = Pick<ComponentSources, 'options' | 'assignment' | 'log'> & { localApi: LocalApi }

/** Reports the HelmCharts. Once there is a Job, it labels this node if the node can serve the Job's image. */
export async function start({ options, assignment: { nodeName }, localApi, log }: Needs): Promise<Started> {
  const client = localApi.client('system:skein:helm')
  const helmJobs = createInformer(client, jobs, { labelSelector: inputsLabel, log })
  const hasImage = embeddedClients() !== undefined && !options.worker.runtimeEndpoint
  const reconciler = new Reconciler({
    async reconcile() {
      if (helmJobs.list().length === 0) return undefined
      const label = localApi.registry.view().get(nodes, '', nodeName)?.object.metadata.labels?.[helmNodeLabel]
      if (hasImage ? label !== undefined : label !== 'true') return undefined
      const labels = { [helmNodeLabel]: hasImage ? 'true' : null }
      await client.resource(nodes).patch(nodeName, { metadata: { labels } }, { type: 'merge' })
      return undefined
    },
    failed: (error) => log.debug('this node is not labelled for Helm yet; trying again', { error: error.message }),
    retry: 5000,
  })
  helmJobs.addHandler({ added: () => reconciler.wake() })
  const charts = () =>
    (localApi.registry.view().list(helmCharts, '') as HelmChart[]).flatMap((chart) => {
      const { namespace = '', name = '' } = chart.metadata
      const phase = readyConditionOf(chart)?.reason
      return phase === undefined ? [] : { namespace, name, phase, stack: stackOfChart(chart) }
    })
  return {
    runnables: [{ runsOn: 'every-node', reconciler }],
    stop: async () => helmJobs.stop(),
    // A SiteStack reports its own failures.
    warnings: () =>
      charts().flatMap(({ namespace, name, phase, stack }) =>
        phase === 'Failed' && !stack ? helmChartFailed(namespace, name) : [],
      ),
    metrics: () =>
      charts().flatMap(({ namespace, name, phase }) => [
        gauge(
          'skein_helm_chart_ready',
          'Whether the current version of a HelmChart is installed.',
          Number(phase === 'Deployed'),
          { namespace, name },
        ),
        gauge(
          'skein_helm_chart_failed',
          'Whether the last attempt for a HelmChart has failed.',
          Number(phase === 'Failed'),
          { namespace, name },
        ),
      ]),
  }
}
