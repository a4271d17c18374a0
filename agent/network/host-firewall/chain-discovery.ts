import { readFileSync } from 'node:fs'
import { findProgram, runProgram } from '../../../mesh/program/program.ts'
import type { Family } from '../address/address.ts'
import { type Hook, type HostChain, hooks } from './chain.ts'
import { readLegacyChains } from './legacy-chains.ts'
import { type ChainPlace, filterChains, type HostTable, readTable } from './nftables-chains.ts'

export interface FoundChain {
  hook: Hook
  chain: HostChain
  /** The chains that packets can jump to from this chain, by name. */
  others: Map<string, HostChain>
}

/** Runs an nft `list` command and returns its JSON output. */
export type List = (command: string) => Promise<string>

const legacyPrefixes: Record<Family, string> = { IPv4: 'ip', IPv6: 'ip6' }
const tableFamilies: Record<string, Family | undefined> = { ip: 'IPv4', ip6: 'IPv6' }

export const legacyName = (family: Family = 'IPv4'): string => `${legacyPrefixes[family]}tables-legacy`

export interface NftablesChain extends FoundChain {
  place: ChainPlace
  /** Undefined if the chain sees both families. */
  family?: Family
  name: string
  /** Who may change it: anybody, or only the program that owns its table. */
  owner: 'nobody' | 'firewalld' | 'another program'
}

/** firewalld has this table for the moments of a reload, and in panic mode. */
const firewalldTransient = 'firewalld_policy_drop'

/**
 * Finds other programs' filter chains in nftables, including those of iptables-nft. `mark` is the comment on Skein's
 * own rules. A table that cannot be read is reported in `unread` and does not hide the other tables.
 */
export async function nftablesChains(
  list: List,
  mark: string,
  withIpv6 = false,
): Promise<{ chains: NftablesChain[]; unread: string[] }> {
  const listing = await list('list chains')
  const isSkipped = (table: string) => table.startsWith('skein-') || table === firewalldTransient
  const found = hooks
    .flatMap((hook) => filterChains(listing, hook, isSkipped).map((place) => ({ hook, place })))
    .filter(({ place }) => withIpv6 || place.family !== 'ip6')
  const chains: NftablesChain[] = []
  const unread: string[] = []
  for (const [tableName, members] of Map.groupBy(found, ({ place }) => `${place.family} ${place.table}`)) {
    let table: HostTable
    try {
      table = readTable(await list(`list table ${tableName}`), mark)
    } catch (error) {
      unread.push(`table ${tableName}: ${(error as Error).message.split('\n')[0]}`)
      continue
    }
    if (table.isOwned && table.isDormant) continue
    const owner = !table.isOwned ? 'nobody' : tableName === 'inet firewalld' ? 'firewalld' : 'another program'
    for (const { hook, place } of members) {
      const chain = table.chains.get(place.chain)
      if (chain)
        chains.push({
          hook,
          place,
          family: tableFamilies[place.family],
          name: `${tableName} ${place.chain}`,
          chain,
          others: table.chains,
          owner,
        })
    }
  }
  return { chains, unread }
}

/** The chains of firewalld's table; undefined unless a firewalld runs that owns it. */
export const firewalldTable = (chains: NftablesChain[]): Map<string, HostChain> | undefined =>
  chains.find(({ owner }) => owner === 'firewalld')?.others

/** Whether iptables-legacy is in use in this network namespace. */
export function hasLegacyRules(family: Family = 'IPv4'): boolean {
  try {
    return readFileSync(`/proc/thread-self/net/${legacyPrefixes[family]}_tables_names`, 'utf8')
      .split('\n')
      .includes('filter')
  } catch {
    return false
  }
}

/** Finds iptables-legacy, which some hosts install as `iptables`. Throws if there is none. */
export async function legacyProgram(family: Family = 'IPv4'): Promise<string> {
  const legacy = findProgram(legacyName(family))
  if (legacy !== null) return legacy
  const program = findProgram(`${legacyPrefixes[family]}tables`)
  if (program !== null && !(await runProgram([program, '--version'])).includes('nf_tables')) return program
  throw new Error(`the program ${legacyName(family)} is not installed`)
}

export const iptables = (program: string, ...args: string[]): Promise<string> =>
  runProgram([program, '--wait', '10', ...args])

export async function legacyChains(program: string, mark: string): Promise<FoundChain[]> {
  const others = readLegacyChains(await iptables(program, '-S'), mark)
  return hooks.flatMap((hook) => {
    const chain = others.get(hook.toUpperCase())
    return chain === undefined ? [] : [{ hook, chain, others }]
  })
}
