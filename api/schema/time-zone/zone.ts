/** A time zone's rules: for an instant, the milliseconds by which its clocks are ahead of UTC. */
export type Zone = (timeMs: number) => number

/** `offsetsMs[i]` applies before `changesMs[i]`, and `later` from the last change on. */
export function zoneWithChanges(changesMs: readonly number[], offsetsMs: readonly number[], later?: Zone): Zone {
  return (timeMs) => {
    let [low, high] = [0, changesMs.length]
    while (low < high) {
      const middle = (low + high) >>> 1
      if (changesMs[middle]! <= timeMs) low = middle + 1
      else high = middle
    }
    return later && low === changesMs.length ? later(timeMs) : offsetsMs[low]!
  }
}
