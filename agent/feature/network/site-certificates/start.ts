import type { LocalApi } from '../../../../api/local/local-api.ts'
import { pinnedKeySet } from '../../../../mesh/identity/keys/key-sets.ts'
import type { LiveKeyring } from '../../../../mesh/identity/keys/live-keyring.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { Mesh } from '../../../../mesh/node/index.ts'
import { clusterAddresses } from '../../../cluster/assignment/cluster-addresses.ts'
import type { NodeAssignment } from '../../../cluster/assignment/node-assignment.ts'
import { handle } from '../../../framework/admin-rpc.ts'
import type { Started } from '../../../framework/feature.ts'
import { gauge } from '../../../framework/metrics.ts'
import { linkedMembers } from '../../../framework/peer-rpc.ts'
import type { OnLeader } from '../../../framework/runnable.ts'
import { Administration } from './administration.ts'
import { CertificateController } from './controller.ts'
import {
  addIssuerCall,
  addRestrictedIssuerCall,
  allowDomainCall,
  listCertificatesCall,
  removeIssuerCall,
  trustCall,
} from './rpc.ts'

interface Needs {
  liveKeyring: LiveKeyring
  assignment: NodeAssignment
  mesh: Mesh
  localApi: LocalApi
  log: Logger
}

/** Certificates for Ingresses and Gateways, which the leader obtains and renews. */
export async function start({ liveKeyring, assignment, mesh, localApi, ...node }: Needs): Promise<Started> {
  const log = node.log.child('certificates')
  const client = localApi.client('system:skein:certificates')
  const members = () => mesh.roster.members
  const nodeNames = () => members().map(({ name }) => name)
  const linkedAddresses = () =>
    linkedMembers({ links: mesh.links, members }).map(({ number }) => clusterAddresses(assignment, number).node)
  const options = {
    client,
    get authority() {
      return pinnedKeySet(liveKeyring.current).authority
    },
    clusterDomain: assignment.clusterDomain,
    nodeNames,
    linkedAddresses,
    isPractice: liveKeyring.current.operations.isPractice,
    clock: mesh.consensus.clock,
    log,
  }
  let running: CertificateController | undefined
  const startOnLeader: OnLeader['start'] = ({ client }) => {
    running = new CertificateController({ ...options, client })
    const stop = async () => {
      await running?.stop()
      running = undefined
    }
    return { stop }
  }
  const restartOn = (restart: () => void) => {
    let { keyPem } = options.authority
    return liveKeyring.onChange(() => {
      if (keyPem !== options.authority.keyPem) restart()
      keyPem = options.authority.keyPem
    })
  }
  const administration = () => new Administration(options)
  return {
    runnables: [{ runsOn: 'leader', client, log, start: startOnLeader, restartOn }],
    warnings: () => running?.warnings ?? [],
    metrics: () =>
      [...(running?.endsMs ?? [])].map(([certificate, endMs]) =>
        gauge('skein_certificate_expiration_timestamp_seconds', 'Expiry time of a certificate.', endMs / 1000, {
          certificate,
        }),
      ),
    admin: [
      handle(trustCall, async () => administration().trust()),
      handle(listCertificatesCall, async () => administration().list()),
      handle(allowDomainCall, async (request) => administration().allow(request)),
      handle(addIssuerCall, async (issuer, signal) => administration().addIssuer(issuer, signal)),
      handle(addRestrictedIssuerCall, async (issuer, signal) => administration().addIssuer(issuer, signal)),
      handle(removeIssuerCall, async (request) => administration().removeIssuer(request)),
    ],
  }
}
