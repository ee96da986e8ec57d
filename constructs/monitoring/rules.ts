/**
 * Turns the alerts into Prometheus rule groups for one install. A rule file and a PrometheusRule use the same format.
 */

import { monitoringNames } from '../../runtime/api/monitoring.ts';
import { type Alert, operatorAlerts, podAgent, sidecarAlerts } from './alerts.ts';

/**
 * `install` is the operator's namespace. Every expression filters on it, so a healthy install never hides a fault in
 * another.
 */
export function ruleGroups(install: string, runbookUrl?: string) {
  const filled = (text: string) => text.replaceAll('$install', install);
  const ruleOf = ({ name, expr, severity, summary, action, ...row }: Alert, more: { readonly namespace?: string }) => {
    const alert = `Rossoctl${name}`;
    const link = runbookUrl === undefined ? {} : { runbook_url: `${runbookUrl}#${alert.toLowerCase()}` };
    return {
      alert,
      expr: filled(expr),
      for: row.for,
      labels: { severity, install, ...more },
      annotations: { summary, action: filled(action), ...link },
    };
  };
  // An AlertmanagerConfig receives only alerts whose `namespace` label is its own namespace, so operator alerts need
  // that label. Alerts about an agent already have it, and a label on the rule would overwrite it.
  const operatorRules = operatorAlerts.map((alert) =>
    ruleOf(alert, alert.hasAgentNamespace ? {} : { namespace: install }),
  );
  const recorded = { ...podAgent, expr: filled(podAgent.expr) };
  return [
    { name: monitoringNames.operator, rules: operatorRules },
    { name: monitoringNames.sidecars, rules: [recorded, ...sidecarAlerts.map((alert) => ruleOf(alert, {}))] },
  ];
}
