/** How many pods are read before yielding to the event loop. */
const podsAtOnce = 8

/** Maps over pods in batches, so that reading kernel files of many pods does not block the event loop. */
export async function mapYielding<Pod, Counted>(
  pods: readonly Pod[],
  count: (pod: Pod) => Counted,
): Promise<Counted[]> {
  const counted: Counted[] = []
  for (const pod of pods) {
    if (counted.push(count(pod)) % podsAtOnce === 0) await new Promise((resolve) => setImmediate(resolve))
  }
  return counted
}
