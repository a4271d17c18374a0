import { lines, SettingsSchema } from '../../../../framework/settings.ts'

/** Only administrators can write to kube-system, whichever release serves the request. */
export const approvalsName = 'skein-stack-approvals'

export const approvalLine = (stack: string, digest: string): string => `${stack} ${digest}`

export const approvalsSchema = new SettingsSchema({
  keys: {
    approved: lines((line, reject) => {
      const [, stack, digest] = /^([a-z0-9-]{1,40})\s+([0-9a-f]{32})$/.exec(line) ?? []
      return stack && digest
        ? approvalLine(stack, digest)
        : reject('expected the name of a SiteStack, and the digest that skein rollouts --review prints')
    }),
  },
})

export const isApproved = (data: Record<string, string> | undefined, stack: string, digest: string): boolean =>
  approvalsSchema.inspect(data).values.approved?.includes(approvalLine(stack, digest)) === true
