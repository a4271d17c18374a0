/** Without kubectl's copy of the whole object, which is long, and of a Secret has the values. */
export function readableAnnotations({ annotations }: { annotations?: Record<string, string> }): Record<string, string> {
  const { 'kubectl.kubernetes.io/last-applied-configuration': _, ...others } = annotations ?? {}
  return others
}
