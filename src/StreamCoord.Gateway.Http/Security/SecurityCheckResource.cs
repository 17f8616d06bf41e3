using StreamCoord.Api.Models;
using StreamCoord.Figures;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.Security;

/// <summary>Joins what each silo says is open.</summary>
internal sealed class SecurityCheckResource(IClusterFigures figures, AuthorizationOptions options, IOpenSubtrees subtrees)
{
    public async Task<SecurityCheck> GetAsync(HttpContext context)
    {
        ClusterSnapshot snapshot = await figures.ReadAsync();
        SiloPort[] ports =
        [
            .. from node in snapshot.Nodes
            orderby node.Key.Value
            from port in node.Value.Security?.Ports ?? []
            select new SiloPort(node.Key.Value, port.Protocol, port.Address, port.IsEncrypted, port.Logins, port.Anonymous, port.Remedy)
            {
                Listener = port.Listener,
            },
        ];
        string[] warnings = [.. ListWarnings(snapshot)];
        // As in the audit log, denials name users.
        ReportedDenial[] denials = context.AllowsCluster(AclOperation.Alter) ? [.. ListDenials(snapshot)] : [];
        string[]? open =
            RequestParameters.Query(context, "subtrees") == "true" && options.Enabled ? await subtrees.ListAsync(context) : null;
        bool isSecure = warnings is [] && open is null or [] && ports.All(port => port is { IsEncrypted: true, Remedy: null });
        return new(ports, denials, warnings, isSecure) { OpenSubtrees = open };
    }

    private static IEnumerable<ReportedDenial> ListDenials(ClusterSnapshot snapshot) =>
        snapshot
            .Nodes.Values.SelectMany(node => node.Security?.Tolerated ?? [])
            .GroupBy(
                each => (each.User, each.Reason, each.Command),
                (key, same) =>
                    new ReportedDenial(
                        key.User,
                        [.. same.Select(each => each.Host).Distinct().Order(StringComparer.Ordinal)],
                        key.Reason,
                        key.Command is null ? null : $"streamcoord {key.Command}",
                        same.Min(each => each.AgeMs) / 1_000
                    )
            )
            .OrderBy(denial => denial.Reason, StringComparer.Ordinal);

    private IEnumerable<string> ListWarnings(ClusterSnapshot snapshot)
    {
        if (options is { Enabled: false } or { Trial: not null })
        {
            yield return options.Enabled
                ? "Authorization only reports, so every user can do everything. Remove Authorization:ReportOnly to apply the ACLs."
                : "Authorization is off, so every user can do everything. Start with --secure.";
        }
        if (options is { Enabled: true, AllowIfNoAcl: true })
        {
            yield return "Every user can use the resources that have no ACL. Set Authorization:AllowIfNoAcl=false.";
        }
        if (options is { Enabled: true, ProtectsMetadata: false })
        {
            yield return "The service's znodes and /metrics show topic names and ACLs to all. Set Authorization:ProtectsMetadata=true.";
        }
        foreach (
            IGrouping<string, string> option in snapshot
                .Nodes.Values.SelectMany(node => node.SharedOptions?.AsEnumerable() ?? [])
                .GroupBy(each => each.Key, each => each.Value)
                .Where(values => values.Distinct().Count() > 1)
        )
        {
            yield return $"The silos disagree on {option.Key}, so one allows more than another. Give all of them the same value.";
        }
        IEnumerable<NodeId> holders = snapshot.Topics.Values.SelectMany(topic => topic.Topic.Partitions).SelectMany(each => each.Replicas);
        foreach (
            NodeId node in holders
                .Union(snapshot.Silent)
                .Union(snapshot.Nodes.Keys)
                .Where(node => snapshot.Nodes.GetValueOrDefault(node)?.Security is null)
        )
        {
            yield return $"Broker {node} is not checked, because it has not answered.";
        }
        if (snapshot.Nodes.Values.Any(node => node.Security?.IsCut == true))
        {
            yield return "More requests would be denied than are listed. Allow these, and check again.";
        }
    }
}
