import type { VolumeState } from '../../../../../../api/object/volume-kind.ts'
import { persistentvolumes, pods, storageclasses } from '../../../../../../api/schema/generated/resources.ts'
import type { PersistentVolumeClaim, Pod } from '../../../../../../api/schema/generated/types/core-v1.ts'
import { sizeText } from '../../../../../../api/schema/size-text.ts'
import { claimNamesOf } from '../../../../../control/object/pod-pvcs.ts'
import { blockedDeletion, type Objects } from '../../../../operations/alerts/index.ts'
import { enlargement, fullnessOf, type VolumeSummary } from '../../../volumes/index.ts'
import { awaitedUndo } from '../../model/reconcilers.ts'
import type { Facts, Finding } from './facts.ts'
import { ifMissing, lastEvent, missing } from './finding.ts'
import { isSilent, silentServer } from './server.ts'

/** @param explainUser absent if the explanation has come from the PVC's pod */
export function explainClaim(facts: Facts, claim: PersistentVolumeClaim, explainUser?: (pod: Pod) => Finding): Finding {
  const { name = '', deletionTimestamp, annotations = {} } = claim.metadata!
  const { storageClassName, volumeName } = claim.spec ?? {}
  const { phase = 'Pending' } = claim.status ?? {}
  const user = facts.list(pods)?.find((pod) => claimNamesOf(pod).includes(name))
  if (deletionTimestamp)
    return {
      text: `PVC ${name} is being deleted${user ? `, and waits until pod ${user.metadata!.name} is gone` : ''}`,
      action: blockedDeletion(facts, 'persistentvolumeclaims', claim)?.remedy,
    }
  const revision = awaitedUndo(claim)
  if (revision !== undefined)
    return {
      text: `PVC ${name} was deleted and created again, and waits for its earlier data`,
      action: `get the data back with skein undo ${revision}, or delete the PVC to start empty`,
    }
  const stored = explainVolume(facts, claim)
  if (stored) return stored
  const text = `PVC ${name} is ${phase}`
  if (phase === 'Bound') return { text, isHealthy: true }
  if (volumeName)
    return { text, causes: [...ifMissing(facts, persistentvolumes, volumeName), ...lastEvent(facts, [claim])] }
  const storageClass = storageClassName ? facts.get(storageclasses, storageClassName) : 'none'
  const action = 'choose a class from kubectl get storageclass, and create the PVC again; it has no data yet'
  if (storageClass === 'none')
    return { text: `${text}: it has no StorageClass, and no PersistentVolume matches it`, action }
  if (!storageClass) return { text, causes: [{ ...missing(storageclasses, storageClassName!), action }] }
  const waitsForPod = storageClass !== 'hidden' && storageClass.volumeBindingMode === 'WaitForFirstConsumer'
  if (!waitsForPod || annotations['volume.kubernetes.io/selected-node'])
    return {
      text: `${text}: it waits for a volume of the class ${storageClassName}`,
      causes: lastEvent(facts, [claim], () => true),
    }
  return {
    text: `${text} until a pod that uses it is scheduled`,
    isHealthy: true,
    causes: user && explainUser ? [explainUser(user)] : [],
  }
}

/** Asks only the volume's primary if it can, because health asks every node. */
export function claimFullness(facts: Facts, claim: PersistentVolumeClaim): ReturnType<Objects['fullness']> {
  const volume = facts.volumeOf(claim)
  const pvc = `${claim.metadata!.namespace}/${claim.metadata!.name}`
  if (volume?.replicated) {
    const {
      usedBytes = 0,
      sizeBytes = 0,
      usableBytes = sizeBytes,
    } = facts.volumeSummary(volume.primary, volume.name) ?? {}
    const fullness = fullnessOf(usedBytes, sizeBytes, usableBytes)
    return fullness && { isFull: fullness.isFull, remedy: enlargement(pvc, fullness) }
  }
  const incident = facts.incidents().find(({ code, subject }) => code === 'pvc-nearly-full' && subject === pvc)
  return incident && { isFull: incident.severity === 'critical', remedy: incident.remedy }
}

function lossOfPromotion({ metadata }: PersistentVolumeClaim, { mirror, handover }: VolumeState): Finding[] {
  if (mirror ? mirror.state === 'current' : handover?.flushed) return []
  const promote = `skein volumes promote ${metadata!.namespace}/${metadata!.name}${mirror ? ' --force' : ''}`
  return [
    {
      text: `Its ${mirror ? 'outdated mirror' : 'copy'} may lack acknowledged writes. To accept that loss, run ${promote}`,
    },
  ]
}

function explainVolume(facts: Facts, claim: PersistentVolumeClaim): Finding | undefined {
  const volume = facts.volumeOf(claim)
  if (!volume) return undefined
  const { primary, replicated } = volume
  const subject = `PVC ${claim.metadata!.name}`
  if (isSilent(facts, primary)) {
    const isFailover = ({ reason = '' }): boolean => ['FailoverBlocked', 'FailoverDelayed'].includes(reason)
    const hasReplica = replicated && (replicated.mirror || replicated.copies.length > 0)
    const [event] = lastEvent(facts, [claim], isFailover, facts.server(primary).since)
    // Events expire, and a volume may wait for days.
    const reason = event ?? (hasReplica ? lossOfPromotion(claim, replicated) : [])
    return {
      text: `${subject} is on server ${primary}, and ${hasReplica ? 'no failover is known' : 'has no replica to fail over to'}`,
      causes: [reason, silentServer(facts, primary)].flat(),
    }
  }
  const summary = facts.volumeSummary(primary, volume.name)
  const transfers = summary?.copies.flatMap(copyProgress) ?? []
  const problems = summary?.problems.map((problem) => ({ text: `The volume has a problem: ${problem}` })) ?? []
  if (summary?.state === 'unavailable')
    return { text: `${subject} is unavailable on server ${primary}`, causes: problems }
  if (replicated && (!replicated.populated || replicated.provisioning))
    return { text: `${subject} is being created on server ${primary}`, causes: lastEvent(facts, [claim], () => true) }
  const target = replicated?.handover?.to ?? replicated?.requested?.node ?? primary
  if (target !== primary)
    return {
      text: `${subject} is moving from server ${primary} to ${target}`,
      causes: isSilent(facts, target) ? [silentServer(facts, target)] : transfers,
      action: 'wait, and keep both servers on',
    }
  const replicas = [replicated?.mirror?.peer ?? [], replicated?.copies ?? []].flat()
  const silent = replicas
    .filter((node) => isSilent(facts, node))
    .map((node) => ({ text: `Its replica on server ${node} cannot be reached`, causes: [silentServer(facts, node)] }))
  return {
    text: `${subject} is ${claim.status?.phase}, and its data is on server ${primary}`,
    action: claimFullness(facts, claim)?.remedy,
    isHealthy: true,
    notes: [...transfers, ...silent, ...problems],
  }
}

function copyProgress({ node, role, transfer, lagSeconds }: VolumeSummary['copies'][number]): Finding[] {
  const subject = `Its ${role === 'mirror' ? role : 'copy'} on server ${node}`
  if (!transfer) return lagSeconds ? [{ text: `${subject} is ${Math.ceil(lagSeconds)} s behind` }] : []
  const { sentBytes, percent } = transfer
  const amounts = [
    sentBytes === undefined ? [] : sizeText(sentBytes),
    percent === undefined ? [] : `${Math.floor(percent)}%`,
  ]
  return [{ text: `${subject} is receiving data: ${amounts.flat().join(', ')} so far` }]
}
