import { type Command, Option } from 'commander'
import { askNode, type RunningNodeFlags } from '../../../../framework/command/running-node.ts'
import { CommandError, type Subcommand, usageStatus } from '../../../../framework/command.ts'
import {
  describeVolumeCall,
  overviewCall,
  purgeDivergedCall,
  purgeOrphanCall,
  purgeVolumeCall,
  undeleteVolumeCall,
} from '../rpc.ts'
import { pvcText } from '../shared/summary.ts'
import { bytesText } from '../shared/text.ts'

type Flags = RunningNodeFlags & { node?: string }

function declareTrashed(command: Command): void {
  command
    .argument('<volume>', 'a volume in the trash, by its name or as NAMESPACE/PVC')
    .option('--node <name>', 'look only in the trash of this node (default: all full peers)')
}

export const undelete: Subcommand<Flags & { pvc?: string }> = {
  name: 'undelete',
  summary: 'bring a deleted volume back from the trash, with a PV and a PVC',
  examples: {
    'skein volumes undelete shop/data': 'Create the deleted PVC again, with its data.',
    'skein volumes undelete pvc-5d41402a --pvc shop/old-data': 'Give the data to a new PVC.',
  },
  declare(command) {
    declareTrashed(command)
    command.option('--pvc <namespace/name>', 'the PVC that gets the volume (default: the PVC that had it)')
  },
  async run(flags, [volume = ''], context) {
    const result = await askNode(flags, undeleteVolumeCall, { volume, node: flags.node, pvc: flags.pvc })
    const text = `volume ${result.id} on node ${result.node} is restored as PVC ${result.pvc}`
    context.print(context.output === 'json' ? JSON.stringify(result) : text)
    return 0
  },
}

type PurgeFlags = Flags & { orphan?: boolean; diverged?: string }

export const purge: Subcommand<PurgeFlags> = {
  name: 'purge',
  summary: 'permanently delete a volume in the trash, an orphaned image or a diverged version',
  examples: {
    'skein volumes purge shop/data': 'Delete the data of a deleted PVC now.',
    'skein volumes purge shop/data --diverged diverged-3': 'Delete a diverged version. The volume stays.',
    'skein volumes purge pvc-5d41402a --orphan --node s2': 'Delete an image that no Volume refers to.',
  },
  declare(command) {
    declareTrashed(command)
    command
      .option('--diverged <version>', 'delete only this diverged version of a volume that is in use')
      .addOption(new Option('--orphan', 'delete the orphaned image of this name on --node').conflicts('diverged'))
  },
  async preview(flags, [volume = '']) {
    const found = await purgeCandidates(flags, volume)
    // The node decides: it refuses an ambiguous name, and may reach a holder that the listing did not.
    const what = found.join(', or ') || `${volume}, which no responding node lists as deleted`
    return [`permanently delete ${what}`]
  },
  async run(flags, [volume = ''], context) {
    const result = await requestPurge(flags, volume)
    const what = `${flags.diverged ? `version ${flags.diverged} of ` : ''}volume ${result.id}`
    const text = result.nodes
      ? `${what} is being permanently deleted on ${result.nodes.join(', ')}`
      : `${what} on node ${result.node} is permanently deleted`
    context.print(context.output === 'json' ? JSON.stringify(result) : text)
    return 0
  },
}

async function purgeCandidates(flags: PurgeFlags, volume: string): Promise<string[]> {
  const { node, orphan, diverged } = flags
  if (diverged !== undefined) {
    return (await askNode(flags, describeVolumeCall, { volume })).diverged
      .filter((one) => one.snapshot === diverged && (node ?? one.node) === one.node)
      .map((one) => `the version ${diverged} of ${volume} on ${one.node}, kept since ${one.keptAt}`)
  }
  const { deleted, summaries, orphanImages } = await askNode(flags, overviewCall, { node })
  if (orphan) {
    return orphanImages
      .filter(({ name }) => name === volume)
      .map(
        (one) =>
          `the image ${volume} on ${one.node} (${bytesText(one.sizeBytes)}, epoch ${one.epoch})${one.pvc ? `, which may have the newest data of the PVC ${one.pvc}` : ''}`,
      )
  }
  const retained = summaries
    .filter(({ state }) => state === 'retained')
    .map((one) => ({ ...one, nodes: [one.primary, ...one.copies.map((copy) => copy.node)] }))
  return [...deleted, ...retained]
    .filter((one) => one.name === volume || pvcText(one) === volume)
    .map((one) => `the volume ${one.name} (PVC ${pvcText(one)}) on ${one.nodes.join(' and ')}`)
}

function requestPurge(flags: PurgeFlags, volume: string) {
  const { node, orphan, diverged } = flags
  if (diverged !== undefined) return askNode(flags, purgeDivergedCall, { volume, node, snapshot: diverged })
  if (!orphan) return askNode(flags, purgeVolumeCall, { volume, node })
  if (node === undefined) throw new CommandError('--orphan needs --node: see skein volumes list', usageStatus)
  return askNode(flags, purgeOrphanCall, { volume, node })
}
