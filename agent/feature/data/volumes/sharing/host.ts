/** What shared volumes need of the host, and what they leave on it. */
import { existsSync } from 'node:fs'
import { runProgram } from '../../../../../mesh/program/program.ts'
import { NftProgram, packedNft } from '../../../../network/nftables/nft-program.ts'
import type { Payload } from '../../../../payload/payload.ts'
import { succeeds } from '../image/program.ts'
import { removalScript, tableOf } from './rules.ts'

/** Whether the kernel has an NFS 4 client, built in or as a module. Loads no module. */
export async function hasNfsClient(): Promise<boolean> {
  return existsSync('/sys/module/nfsv4') || succeeds(runProgram(['modinfo', '--field', 'name', 'nfsv4']))
}

export async function removeShareRules(payload: Pick<Payload, 'path'> | undefined): Promise<void> {
  // A host without nft or without IPv6 refuses the command, and has no such table.
  const remove = async (address: string) =>
    new NftProgram(payload && packedNft(payload)).run(removalScript(tableOf(address)))
  for (const address of ['0.0.0.0', '::']) await succeeds(remove(address))
}
