/** Leaves out kubectl's last applied configuration, which is long and contains a Secret's values. */
export function readableAnnotations({ annotations }: { annotations?: Record<string, string> }): Record<string, string> {
  const { 'kubectl.kubernetes.io/last-applied-configuration': _, ...others } = annotations ?? {}
  return others
}
