using StreamCoord.Events;
using StreamCoord.Figures;
using StreamCoord.Grains.Jobs;
using StreamCoord.Problems;
using StreamCoord.Security;

namespace StreamCoord.Grains.Figures;

/// <summary>Finds the authorization options on which the silos disagree. Pure.</summary>
internal sealed class OptionProblems : IProblemSource
{
    private const string Enabled = "Authorization:Enabled";
    private const string SuperUsers = "Authorization:SuperUsers";

    // Its messages say which silo checks less, so not everyone may read them.
    private static readonly ProblemKind Differs = new(
        "authorization-differs",
        SubjectKinds.Cluster,
        "A client's permissions depend on the silo that it connects to."
    )
    {
        HasNames = true,
    };

    /// <summary>Returns a silo's values. Without authorization, the other options have no effect and are left out.</summary>
    public static Dictionary<string, string> Describe(AuthorizationOptions options) =>
        options.Enabled
            ? new()
            {
                [Enabled] = "true",
                ["Authorization:AllowIfNoAcl"] = options.AllowIfNoAcl ? "true" : "false",
                ["Authorization:ReportOnly"] = options.Trial is null ? "false" : "true",
                ["Authorization:ProtectsMetadata"] = options.ProtectsMetadata ? "true" : "false",
                [SuperUsers] = string.Join(';', options.SuperUsers.Order(StringComparer.Ordinal)),
            }
            : new() { [Enabled] = "false" };

    public IEnumerable<ClusterProblem> FindProblems(ClusterSnapshot snapshot) =>
        from node in snapshot.Nodes
        from option in node.Value.SharedOptions ?? new Dictionary<string, string>()
        orderby node.Key.Value
        group (Node: node.Key, option.Value) by option.Key into option
        let camps = option.GroupBy(each => each.Value, each => each.Node).ToArray()
        where camps.Length > 1
        let values = string.Join("; ", camps.Select((camp, index) => $"{Show(option.Key, camp.Key, index)} on {Name([.. camp])}"))
        select Differs.Of(
            "",
            $"The silos disagree on {option.Key}: {values}. Give all of them the same value, and restart those that change."
        );

    // Describe on the cluster does not allow a caller to list users.
    private static string Show(string key, string value, int index) =>
        key != SuperUsers ? value
        : index == 0 ? "one list"
        : "another";

    private static string Name(NodeId[] nodes) => $"{(nodes.Length == 1 ? "broker" : "brokers")} {string.Join(", ", nodes)}";
}
