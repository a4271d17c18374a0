import type { Components } from './components.ts'
import { comesFromLeader, type Message } from './message.ts'

type Handlers = {
  [type in Message['type']]: (components: Components, message: Extract<Message, { type: type }>) => void
}

/** Which concern each message belongs to. */
const handlers: Handlers = {
  'pre-vote': ({ election }, message) => election.onPreVote(message),
  'pre-vote-response': ({ election }, message) => election.onPreVoteResponse(message),
  'request-vote': ({ election }, message) => election.onRequestVote(message),
  vote: ({ election }, message) => election.onVote(message),
  append: ({ follower }, message) => follower.onAppend(message),
  'append-accepted': ({ replication }, message) => replication.onAccepted(message),
  'append-rejected': ({ replication }, message) => replication.onRejected(message),
  heartbeat: ({ follower }, message) => follower.onHeartbeat(message),
  'heartbeat-response': ({ replication }, message) => replication.onHeartbeatResponse(message),
  'read-index': ({ reads }, message) => reads.onReadIndex(message),
  'read-index-response': ({ reads }, message) => reads.onReadIndexResponse(message),
  'install-snapshot': ({ snapshots }, message) => snapshots.onInstall(message),
  feed: ({ feed }, message) => feed.onFeed(message),
  fed: ({ feed }, message) => feed.onFed(message),
  'timeout-now': ({ transfer }) => transfer.onTimeoutNow(),
  alarm: ({ state, heartbeats, suspicion, election }, { from }) => {
    if (state.role === 'leader') heartbeats.greet(from)
    else if (election.mayBeNeeded()) suspicion.probe()
  },
  probe: ({ state, heartbeats, suspicion }, { from, term }) => {
    // A leader probes nobody, so this node's leader must have restarted.
    if (term === state.term) suspicion.onNotLeader(from)
    if (state.role === 'leader') heartbeats.greet(from)
    else state.free({ type: 'not-leader', to: from })
  },
  'not-leader': ({ suspicion }, { from }) => suspicion.onNotLeader(from),
  // Its term, which `dispatch` has looked at, was all it had to say.
  'stale-term': () => {},
}

/** Applies the rules about terms (figure 2), then passes the message to its component. */
export function dispatch(components: Components, message: Message): void {
  const { state, election, feed, suspicion } = components
  suspicion.received(message.from, comesFromLeader(message) || message.type === 'read-index-response')
  if (message.term > state.term && message.type !== 'pre-vote') {
    if (message.type === 'request-vote' && !message.transfer && election.hearsLeader()) {
      suspicion.probe()
      return
    }
    election.becomeFollower(message.term, comesFromLeader(message) ? message.from : null)
  } else if (message.term < state.term && !mattersInAnyTerm(message)) {
    if (comesFromLeader(message)) state.free({ type: 'stale-term', to: message.from })
    return
  }
  if (message.type === 'heartbeat' || message.type === 'feed') {
    state.leaderTicks = message.nextTicks ?? 0
    if (message.stallTicks !== undefined) suspicion.tolerate(message.stallTicks)
  }
  const handle = handlers[message.type] as (components: Components, message: Message) => void
  if (state.isFed && message.type !== 'feed' && comesFromLeader(message)) feed.refuse(message)
  else handle(components, message)
}

/**
 * Candidates of an older term are told the newer one, or they would campaign for ever. A node that grants a pre-vote or looks
 * for the leader may well be behind.
 */
function mattersInAnyTerm({ type }: Message): boolean {
  return (
    type === 'pre-vote' ||
    type === 'pre-vote-response' ||
    type === 'request-vote' ||
    type === 'alarm' ||
    type === 'probe'
  )
}
