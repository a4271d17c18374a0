import { holdersOf, replicatedVolumes } from '../../../../../api/object/volume-kind.ts'
import { quantityValue } from '../../../../../api/schema/quantity.ts'
import type { HolderReport } from '../../holder/report.ts'
import type { SourceContext } from './context.ts'
import type { BackupSource } from './fills.ts'
import { checkSupport } from './new-volume.ts'

const hasData = ({ newest, primaryEpoch, mirror }: HolderReport): boolean =>
  newest !== undefined || primaryEpoch !== undefined || (mirror !== undefined && mirror.state !== 'resyncing')

/** See `ReplicatedData.refill`. The higher epoch makes a lost server that returns keep its data as a diverged version. */
export async function refill(
  context: SourceContext,
  name: string,
  source: BackupSource,
  leastSize = '0',
): Promise<void> {
  const { client, fills, peers, nodeName } = context
  const volumes = client.resource(replicatedVolumes)
  const volume = await volumes.get(name)
  const { status } = volume
  // The volume may have grown between the cluster's snapshot and the backup.
  const spec = { ...volume.spec, source, sizeBytes: Math.max(volume.spec.sizeBytes, quantityValue(leastSize)) }
  if (!fills.holder) throw new Error('this node is still starting: try again')
  if (!fills.holder.images.get(name)) await checkSupport(context, spec)
  const holders = [nodeName, ...holdersOf(status), ...(status.retiring ?? [])]
  let { epoch } = status
  for (const { name: node } of peers.members().filter((member) => holders.includes(member.name))) {
    const [report] = await fills.holder.reports.ask(node, name).catch(() => {
      throw new Error(
        `${node} may have newer data than the backup, and does not respond: start it, or remove it from the cluster`,
      )
    })
    if (report && status.populated && hasData(report))
      throw new Error(
        `${node} still has a copy: use it with skein volumes promote, or restore into a new PVC with --to`,
      )
    epoch = Math.max(epoch, report?.epoch ?? 0)
  }
  await volumes.update({ ...volume, spec, status: { epoch: epoch + 1, primary: nodeName, copies: [] } })
}
