import { defineRisk } from '../../../framework/warning.ts'

export const loginUnlimited = defineRisk(
  {
    code: 'registry-login-unlimited',
    summary: 'The login under "*" in registries.yaml goes to any registry that a pod names.',
    remedy: 'In registries.yaml, replace "*" under configs with the names of your registries.',
  },
  () => ({ text: 'whoever can create a pod can get the login under "*" in registries.yaml' }),
)
