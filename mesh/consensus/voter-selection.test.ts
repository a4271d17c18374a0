import { expect, test } from 'bun:test'
import type { Configuration } from '../raft/configuration.ts'
import { chooseSuccessor, chooseVoters, type MemberFacts, type VoterRules, voterRules } from './voter-selection.ts'

const minute = 60_000

/** `a: new` names a member and what is not as it should be: new, lost, silent, back (a moment ago), behind, slow, untold, -x (no link), ~x (relayed), @site, #zone, public, random (NAT ports), ipv6, mapped. */
function members(text: string): MemberFacts[] {
  const named = text.split(',').map((one) => one.trim().split(/:\s*/))
  const ids = named.map(([id]) => id!)
  return named.map(([id, notes = '']) => {
    const words = notes.split(/\s+/)
    const links = ids
      .filter((peer) => peer !== id && !words.includes(`-${peer}`))
      .map((peer) => [peer, { isDirect: !words.includes(`~${peer}`) }] as const)
    return {
      id: id!,
      site: words.find((word) => word.startsWith('@')),
      zone: words.find((word) => word.startsWith('#')),
      isHome: words.includes('@home'),
      isPublic: words.includes('public'),
      reach: words.includes('random')
        ? { hasRandomPorts: true, hasIpv6: words.includes('ipv6'), isMapped: words.includes('mapped') }
        : undefined,
      joinedForMs: words.includes('new') ? minute : 60 * minute,
      presentForMs: words.includes('back') ? 1000 : 10 * minute,
      silentForMs: words.includes('lost') ? 10 * minute : words.includes('silent') ? minute : 0,
      isCaughtUp: !words.includes('behind'),
      writeP99Ms: words.includes('slow') ? 200 : 5,
      links: words.includes('untold') ? undefined : new Map(links),
    }
  })
}

/** `abc/de`: voters and learners. */
function configuration(text: string): Configuration {
  const [voters = '', learners = ''] = text.split('/')
  return { voters: [...voters], outgoing: [], learners: [...learners] }
}

function choose(current: string, text: string, rules: Partial<VoterRules> = {}): string {
  const { target } = chooseVoters('a', configuration(current), members(text), { ...voterRules, ...rules })
  if (target === undefined) return 'stays'
  return `${target.voters.join('')}/${target.learners.join('')}: ${target.reason}`
}

test.each([
  // Growing.
  ['a node alone', 'a', 'a', 'stays'],
  ['a second node learns', 'a', 'a, b', 'a/b: b joined'],
  ['two nodes have one voter', 'a/b', 'a, b', 'stays'],
  ['of two the elder, once it is back', 'a/b', 'a: new, b', 'b/a: b votes, a is no longer a voter'],
  ['not while it may still be starting', 'a/b', 'a: new, b: back', 'stays'],
  ['nor before it has caught up', 'a/b', 'a: new, b: behind', 'stays'],
  ['nor with a slow disk', 'a/b', 'a: new, b: slow', 'stays'],
  ['a third node learns first', 'a/b', 'a, b, c: behind untold', 'a/bc: c joined'],
  ['at three there are three voters, at once', 'a/bc', 'a, b: new, c: new', 'abc/: b votes, c votes'],
  ['not while one has not caught up', 'a/bc', 'a, b, c: behind', 'stays'],
  ['nor while one is silent', 'a/bc', 'a, b, c: silent', 'stays'],
  ['nor while one has not reported', 'a/bc', 'a, b, c: untold', 'stays'],
  ['nor when two are not connected', 'a/bc', 'a, b: -c, c: -b', 'stays'],
  ['a relay is better than nothing', 'a/bc', 'a, b: ~c, c: ~b', 'abc/: b votes, c votes'],
  ['and a slow disk', 'a/bc', 'a, b: slow, c', 'abc/: b votes, c votes'],
  ['further nodes learn', 'abc', 'a, b, c, d, e', 'abc/de: d joined, e joined'],
  // Choosing.
  ['the faster disk', 'a/bcd', 'a, b: slow, c, d', 'acd/b: c votes, d votes'],
  ['the direct links', 'a/bcd', 'a, b: ~c ~d, c: ~b, d: ~b', 'acd/b: c votes, d votes'],
  ['connected with each other', 'a/bcd', 'a, b: -c, c: -b, d', 'abd/c: b votes, d votes'],
  ['a link counts from either end', 'a/bc', 'a, b: -c, c', 'abc/: b votes, c votes'],
  // Replacing.
  [
    'a lost voter, by the best learner',
    'abc/de',
    'a, b, c: lost, d: slow, e',
    'abe/cd: e votes, c was unreachable for too long',
  ],
  ['not before its time', 'abc/d', 'a, b, c: silent, d', 'stays'],
  ['not by a newcomer', 'abc/d', 'a, b, c: lost, d: new', 'stays'],
  ['not by one that is behind', 'abc/d', 'a, b, c: lost, d: behind', 'stays'],
  ['it stays when there is nobody else', 'abc', 'a, b, c: lost', 'stays'],
  ['when it returns it learns', 'abd/c', 'a, b, c, d', 'stays'],
  ['the leader is never lost to itself', 'abc/d', 'a: lost, b, c, d', 'stays'],
  // Removing.
  ['a learner', 'abc/d', 'a, b, c', 'abc/: d is no longer a member'],
  ['a voter, with another to follow', 'abc/d', 'a, b, d', 'abd/: d votes, c is no longer a member'],
  ['a newcomer is better than two voters', 'abc/d', 'a, b, d: new', 'abd/: d votes, c is no longer a member'],
  ['from three to two: one voter', 'abc', 'a, b', 'a/b: c is no longer a member, b is no longer a voter'],
  ['from three to two, the leader is removed', 'abc', 'b, c', 'b/c: a is no longer a member, c is no longer a voter'],
  ['two of three', 'abc', 'a', 'a/: b is no longer a member, c is no longer a member'],
  ['the last one cannot be', 'a', 'b: behind untold', 'stays'],
  // A majority must be there to take the change.
  ['no majority of the new voters is heard', 'abcde/f', 'a, b: silent, c: silent, f: behind', 'stays'],
])('%s', (_, current, text, expected) => {
  expect(choose(current, text)).toBe(expected)
})

test('one voter on request, the leader', () => {
  expect(choose('bac', 'a, b, c', { wantedVoters: 1 })).toBe('a/bc: b is no longer a voter, c is no longer a voter')
  expect(choose('a/bc', 'a, b, c', { wantedVoters: 1 })).toBe('stays')
})

test('five voters only on request', () => {
  const five = 'a, b, c, d, e'
  expect(choose('abc/de', five)).toBe('stays')
  expect(choose('abc/de', five, { wantedVoters: 5 })).toBe('abcde/: d votes, e votes')
  expect(choose('abc/d', 'a, b, c, d', { wantedVoters: 5 })).toBe('stays')
  expect(choose('abcde', five, { wantedVoters: 3 })).toBe('abc/de: d is no longer a voter, e is no longer a voter')
  expect(choose('abcde', 'a, b, c, d', { wantedVoters: 5 })).toBe(
    'abc/d: e is no longer a member, d is no longer a voter',
  )
  expect(choose('abcde/f', 'a, b, c, d: lost, e, f', { wantedVoters: 5 })).toBe(
    'abcef/d: f votes, d was unreachable for too long',
  )
})

test('who is held back is told, with the reason', () => {
  const facts = members('a, b, c, d: behind, e: new, f: silent, g: -a')
  const { heldBack } = chooseVoters('a', configuration('abc/defg'), facts, { ...voterRules, wantedVoters: 5 })
  expect(Object.fromEntries(heldBack)).toEqual({
    d: 'it has not caught up',
    e: 'it joined a short while ago',
    f: 'it does not answer',
  })
})

test.each([
  ['the other of two', 'a, b', 'b'],
  ['the faster of several', 'a, b: slow, c', 'c'],
  ['nobody that is silent, behind or unknown', 'a, b: silent, c: behind, d: untold', undefined],
  ['a node of the same site', 'a: @x, b: @y, c: @x slow', 'c'],
  ['a node of the home site', 'a: @x, b: @y, c: @home slow', 'c'],
  ['no server of a shop', 'a: @home, b: @x, c: @x', undefined],
  ['the other of two in any site', 'a: @home, b: @x', 'b'],
  ['nobody where there is none', 'a', undefined],
])('who votes when the only voter stops: %s', (_, text, successor) => {
  expect(chooseSuccessor('a', members(text))).toBe(successor)
})

test.each([
  [5000, undefined],
  [10_000, ['c']],
])('the only vote, when a node of the home site has been back for %d ms, moves to %j', (presentForMs, voters) => {
  const facts = members('a: @x, b: @x, c: @home').map((member) => ({ ...member, presentForMs }))
  const { target } = chooseVoters('a', configuration('a/bc'), facts, { ...voterRules, wantedVoters: 1 })
  expect<unknown>(target?.voters).toEqual(voters)
})

test.each([
  ['the home site is filled first', 'a/bcd', 'a: @home, b: @x, c: @y, d: @home', 'abd/c'],
  ['the other votes go to different sites', 'a/bcd', 'a: @home, b: @x, c: @x, d: @y', 'abd/c'],
  ['a vote moves home', 'abc/d', 'a: @home, b: @x, c: @y, d: @home', 'abd/c'],
  ['a public voter is the last to give up its vote', 'abc/d', 'a: @home, b: @x, c: @y public, d: @home', 'acd/b'],
  ['a vote leaves a crowded site', 'abc/d', 'a: @home, b: @x, c: @x, d: @y', 'abd/c'],
  ["the leader's vote moves last", 'abc/d', 'a: @x, b: @home, c: @home, d: @home', 'bcd/a'],
  ['nothing moves without a home site', 'abc/d', 'a: @x, b: @x, c: @x, d: @y', 'stays'],
  ['nor between equal sites', 'abc/d', 'a: @home, b: @x, c: @y, d: @z', 'stays'],
  ['nor to a slow disk', 'abc/d', 'a: @home, b: @x, c: @y, d: @home slow', 'stays'],
  ['nor to a node that has just returned', 'abc/d', 'a: @home, b: @x, c: @y, d: @home back', 'stays'],
  ['unless the voter is new too', 'abc/d', 'a: @home, b: @x, c: @y new, d: @home new back', 'abd/c'],
  ['nor to a relayed node', 'abc/d', 'a: @home ~d, b: @x, c: @x, d: @y ~a', 'stays'],
  ['nor while a voter is silent', 'abc/d', 'a: @home, b: @x silent, c: @y, d: @home', 'stays'],
  ['zones are filled first', 'a/bcde', 'a: @home #1, b: @home #1, c: @home #2, d: @home #2, e: @home #3', 'ace/bd'],
  ['a vote leaves a crowded zone', 'abc/d', 'a: @x #1, b: @x #1, c: @x #2, d: @x #3', 'acd/b'],
  ['and the home site for another zone', 'abc/d', 'a: @home #1, b: @home #1, c: @x #2, d: @y #3', 'acd/b'],
  ['the home site breaks a tie', 'abc/d', 'a: @home #1, b: @x #2, c: @y #3, d: @home #4', 'abd/c'],
  ['an unlabelled node gets no vote back', 'acd/b', 'a: @home #1, b: @home, c: @x #2, d: @y #3', 'stays'],
  ['the older of two does not take the vote from home', 'a/b', 'a: @home new, b: @x', 'stays'],
])('sites: %s', (_, current, text, expected) => expect(choose(current, text).split(':')[0]).toBe(expected))

const relayed = 'a: @x, b: @y random ~c, c: @z random ~b'

test.each([
  ['a relayed voter is replaced', 'abc/d', `${relayed}, d: @w`, 'abd/c'],
  ['the vote does not move back', 'abd/c', `${relayed} mapped, d: @w`, 'stays'],
  ['the leader keeps its vote', 'abc/d', 'a: @x random ~b, b: @y random ~a, c: @z, d: @w', 'acd/b'],
  ['the sites stay distinct', 'abc/d', `${relayed}, d: @y`, 'acd/b'],
  ['no vote moves to a crowded site', 'abc/d', `${relayed}, d: @x`, 'stays'],
  ['no vote leaves home', 'abc/d', 'a: @home random ~c, b: @home, c: @z random ~a, d: @w', 'abd/c'],
  ['a port mapping attracts no vote', 'abc/d', `${relayed}, d: @w random mapped`, 'stays'],
  ['a relayed learner gets no vote', 'abc/d', 'a: @x, b: @y random ~c ~d, c: @z random ~b ~d, d: @w ~b ~c', 'stays'],
  ['a learner that has just returned waits', 'abc/d', `${relayed}, d: @w back`, 'stays'],
  ['voters with a direct link stay', 'abc/d', 'a: @x, b: @y random, c: @z random, d: @w', 'stays'],
  ['voters with IPv6 stay', 'abc/d', 'a: @x, b: @y random ipv6 ~c, c: @z random ipv6 ~b, d: @w', 'stays'],
  ['voters that announce nothing stay', 'abc/d', 'a: @x, b: @y ~c, c: @z ~b, d: @w', 'stays'],
])('NATs: %s', (_, current, text, expected) => expect(choose(current, text).split(':')[0]).toBe(expected))
