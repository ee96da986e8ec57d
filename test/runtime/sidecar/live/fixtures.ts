/** The least environment of a pod that follows an operator. */

export const environment = {
  POD_NAMESPACE: 'team1',
  POD_NAME: 'agent',
  INBOUND_PORT: '15124',
  OUTBOUND_PORT: '15123',
  ADMIN_PORT: '9901',
  HEALTH_PORT: '15125',
  OPERATOR_ADDRESS: 'operator.test:9444',
  ISSUER: 'https://login.example/realms/a',
  BYPASS_PATHS: '[]',
  ROUTES: '[]',
  PLAIN_TCP: 'allow',
};

export const withSpiffe = { SPIFFE_ENDPOINT_SOCKET: 'unix:///spiffe/agent.sock' };
