/** Which sites the voters should be in. The leader selects voters by it, and the tree keeps its candidates linked. Pure. */

export interface SitePlace {
  /** Members with the same value fail and are cut off together. */
  site?: string
  /** Its site should have as many voters as it can hold. */
  isHome?: boolean
}

/** How badly a member fits beside these voters: -1 in the home site, and otherwise the number of them in its site. */
export function crowding(member: SitePlace, voters: readonly SitePlace[]): number {
  if (member.isHome) return -1
  return voters.filter((voter) => voter !== member && voter.site !== undefined && voter.site === member.site).length
}

/** Whether the voters are placed better if `learner` replaces `voter`. A series of such replacements always ends. */
export function improvesPlacement(learner: SitePlace, voter: SitePlace, voters: readonly SitePlace[]): boolean {
  if (learner.site === undefined || voter.site === undefined) return false
  const staying = voters.filter((other) => other !== voter)
  return crowding(learner, staying) < crowding(voter, staying)
}
