import type { LocalApi } from '../../../../api/local/local-api.ts'
import type { AdmissionPlugin } from '../../../../api/resource/admission.ts'
import type { OpenCluster } from '../../../cluster/cluster.ts'
import {
  backupRemovalWarningsCall,
  drainAndRemoveCall,
  lockRemovalWarningsCall,
  removalWarningsCall,
} from '../../../cluster/rpc.ts'
import { handle } from '../../../framework/admin-rpc.ts'
import type { RunningNode, Started } from '../../../framework/feature.ts'

interface Needs {
  localApi: LocalApi
  cluster: OpenCluster
  running: RunningNode
}

export async function start({ localApi, cluster, running }: Needs): Promise<Started> {
  localApi.registry.admission.add(memberDeletionWarning((name) => cluster.membership.nodeNamed(name) !== undefined))
  return {
    admin: [
      handle(removalWarningsCall, async (request) => {
        const calls = [lockRemovalWarningsCall, backupRemovalWarningsCall]
        return (await Promise.all(calls.map((call) => running.admin.call(call, request)))).flatMap(
          (lines) => lines ?? [],
        )
      }),
      handle(drainAndRemoveCall, async function* (request, signal) {
        const { drainAndRemove } = await import('./removal.ts')
        const client = localApi.client('system:skein:node-removal')
        yield* drainAndRemove({ client, admin: running.admin, signal }, request)
      }),
    ],
  }
}

function memberDeletionWarning(isMember: (name: string) => boolean): AdmissionPlugin {
  return {
    name: 'MemberDeletionWarning',
    validate({ operation, definition, name, context }) {
      if (operation !== 'DELETE' || definition.group !== '' || definition.resource !== 'nodes' || !isMember(name))
        return
      context.warn(
        `${name} is still a member of the cluster and registers again, uncordoned, whenever it runs: to remove it, run skein node remove ${name} --drain on another node`,
      )
    },
  }
}
