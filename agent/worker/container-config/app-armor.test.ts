import { expect, test } from 'bun:test'
import { SecurityProfile_ProfileType } from '../runtime/generated/cri/api_pb.ts'
import { appArmor } from './app-armor.ts'

test('Unconfined is handed on, whoever says it', () => {
  const securityContext = { appArmorProfile: { type: 'Unconfined' } }
  const annotations = { 'container.apparmor.security.beta.kubernetes.io/c': 'unconfined' }
  const [spec, container] = [{ containers: [] }, { name: 'c' }]
  const unconfined = { profileType: SecurityProfile_ProfileType.Unconfined }
  expect(appArmor({ spec }, container)).toBeUndefined()
  expect(appArmor({ spec }, { ...container, securityContext })).toEqual(unconfined)
  expect(appArmor({ spec: { ...spec, securityContext } }, container)).toEqual(unconfined)
  expect(appArmor({ metadata: { annotations }, spec }, container)).toEqual(unconfined)
})
