import { randomBytes, X509Certificate } from 'node:crypto'
import { keyPair } from 'hypercore-crypto'
import { clientCertificateOf } from '../../../../../api/auth/certificate-user.ts'
import { isRevocable } from '../../../../../api/auth/revocations.ts'
import { keySets } from '../../../../../mesh/identity/keys/key-sets.ts'
import { dhtOf } from '../../../../../mesh/swarm/dht-choice.ts'
import { formatEndpoint } from '../../../../../mesh/swarm/endpoint.ts'
import { createKubeconfig } from '../../../../cluster/certificate/kubeconfig.ts'
import { AdminRefusal } from '../../../../framework/admin-rpc.ts'
import { rootUserName } from '../../../../framework/author/command-author.ts'
import { daysOf, recordIssued, shortId } from '../../../access/users/index.ts'
import { apiPorts } from '../protocol/api-address.ts'
import { extensionName, type ProfileExtension } from '../protocol/messages.ts'
import { uniqueClusterName } from '../protocol/profile-entry.ts'
import type { AddedProfile, ProfileRequest } from '../protocol/rpc.ts'
import { directoryOf } from './directory.ts'
import type { Needs } from './needs.ts'
import type { Profiles } from './profiles.ts'

/** Issues a kubeconfig with a Noise key. The cluster keeps only the public halves. */
export async function addProfile(
  node: Needs,
  profiles: Profiles,
  { user, groups, days, namespace }: ProfileRequest,
): Promise<AddedProfile> {
  if (![user, ...groups].every((name) => /^\P{Cc}{1,253}$/u.test(name)))
    throw new AdminRefusal('the name of a user or group must be one line of 1 to 253 characters')
  if (!isRevocable(user))
    throw new AdminRefusal('names that start with system: cannot be revoked: choose another user name')
  if (user === rootUserName) throw new AdminRefusal(`${user} stands for root on a node: choose another user name`)
  const seed = randomBytes(32)
  const directory = directoryOf(node)
  const keyring = node.liveKeyring.current
  // The first CA gives the same name after a key rotation.
  const cluster = uniqueClusterName(keyring.clusterName, keySets(keyring)[0]!.authority.certificatePem)
  const extension: ProfileExtension = { format: 1, cluster, seed: seed.toString('hex'), directory }
  const nowMs = node.mesh.clock.nowMs()
  const lifetimeMs = Math.round(daysOf(days) * 24 * 3600_000)
  const expiresMs = nowMs + lifetimeMs
  const notes: string[] = []
  if (directory.rendezvous.length === 0 && dhtOf(directory) === 'none')
    notes.push("the cluster has no rendezvous, so this profile works only where a node's address is directly reachable")
  const urlAt = (port: number) => `https://${formatEndpoint({ host: node.addresses.apiService, port })}`
  let id = ''
  const text = await createKubeconfig({
    authority: keyring.authority,
    clusterName: cluster,
    qualifiesNames: true,
    user,
    groups,
    namespace,
    nowMs,
    lifetimeMs,
    server: urlAt(apiPorts.main),
    siteServer: urlAt(apiPorts.site),
    extensions: [{ name: extensionName, extension }],
    async record(pem) {
      const certificate = new X509Certificate(pem)
      extension.fingerprint = certificate.fingerprint256
      id = clientCertificateOf(certificate.toLegacyObject())!.id
      await profiles.add(keyPair(seed).publicKey.toString('hex'), { id, user, expiresMs }, lifetimeMs)
      await recordIssued(node.directory, pem, nowMs, { warn: (note) => void notes.push(note) })
    },
  })
  node.log.info('a profile was added', { user, id: shortId(id) })
  return { id, expiresMs, text, notes }
}
