using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Configuration;
using StreamCoord.Security;

namespace StreamCoord.Cli.Apply;

/// <summary>Quotas. An entry has all limits of its user, client id or address.</summary>
internal sealed class QuotaSection(Target target) : Section<Quota, Quota>(target, "quotas", "quota")
{
    private const string Default = "<default>";

    private static readonly string[] Kinds = [.. Enum.GetValues<QuotaKind>().Select(kind => kind.Name())];

    public override void Read(YamlValue content)
    {
        foreach (YamlValue entry in content.Items())
        {
            YamlFields fields = entry.Fields("user", "client_id", "ip", "limits");
            (string? user, string? client, string? ip) = (Name("user"), Name("client_id"), Name("ip"));
            entry.Require(ip is null == (user ?? client) is null ? "A quota needs either 'user', 'client_id', both, or 'ip'." : null);
            entry.Require(ip is null or "" || IPAddress.TryParse(ip, out _) ? null : $"'{ip}' is not an IP address.");
            YamlValue limits = fields.Required("limits");
            limits.Fields(Kinds);
            var quota = new Quota(
                user,
                client,
                ip,
                limits.Entries().ToDictionary(limit => limit.Key, limit => ReadLimit(limit, ip is not null))
            );
            limits.Require(quota.Limits.Count == 0 ? "'limits' is empty. Name one, or remove the quota." : null);
            Add(NameOf(quota), quota, entry);

            string? Name(string key) => fields[key]?.Text() is var name && name == Default ? "" : name;
        }
    }

    public override async Task<JsonNode> ExportAsync() =>
        new JsonArray([
            .. (await FindAsync([]))
                .OrderBy(each => each.Key, StringComparer.Ordinal)
                .Select(each =>
                    Without.Nulls(
                        new()
                        {
                            ["user"] = Show(each.Value.User),
                            ["client_id"] = Show(each.Value.ClientId),
                            ["ip"] = Show(each.Value.Ip),
                            ["limits"] = Settings.Export(LimitsOf(each.Value)),
                        }
                    )
                ),
        ]);

    protected override async Task<IReadOnlyDictionary<string, Quota>> FindAsync(IReadOnlyList<string> names) =>
        (await Call.ListAllAsync(AccessApi.Quotas())).Where(quota => quota.Limits.Count > 0).ToDictionary(NameOf);

    protected override Task<Step> CreateAsync(string name, Quota wanted) =>
        PlanAsync(StepKind.Create, Settings.Describe(LimitsOf(wanted)), wanted, wanted.Limits.Keys);

    protected override async Task<Step?> ChangeAsync(string name, Quota wanted, Quota present) =>
        Settings.Compare(LimitsOf(present), LimitsOf(wanted)) is { Count: > 0 } changes
            ? await PlanAsync(StepKind.Change, Settings.Describe(LimitsOf(present), changes), wanted, changes.Keys)
            : null;

    protected override Task<Step> DeleteAsync(string name, Quota present) =>
        PlanAsync(
            StepKind.Delete,
            Settings.Describe(LimitsOf(present)),
            present with
            {
                Limits = new Dictionary<string, double?>(),
            },
            present.Limits.Keys
        );

    private static double? ReadLimit(YamlValue limit, bool isOfAddress)
    {
        QuotaKind kind = QuotaKinds.Find(limit.Key)!.Value;
        limit.Require(
            kind.IsOfAddress() == isOfAddress ? null : $"'{limit.Key}' is {(isOfAddress ? "not" : "only")} for a quota with 'ip'."
        );
        limit.Require(
            double.TryParse(Settings.Read(limit), NumberStyles.Float, CultureInfo.InvariantCulture, out double number)
                ? kind.Check(number)
                : $"'{limit.Key}' is '{limit.Text()}': expected a number.{Units.DescribeFor(limit.Key)}"
        );
        return number;
    }

    private static Dictionary<string, string> LimitsOf(Quota quota) =>
        quota.Limits.ToDictionary(limit => limit.Key, limit => Settings.Text(limit.Value!.Value));

    private static string? Show(string? name) => name is "" ? Default : name;

    private static string NameOf(Quota quota) =>
        string.Join(
            ", ",
            from part in new[] { (Kind: "user", Name: quota.User), (Kind: "client", Name: quota.ClientId), (Kind: "ip", Name: quota.Ip) }
            where part.Name is not null
            select $"{part.Kind} '{Show(part.Name)!.Replace("'", "''", StringComparison.Ordinal)}'"
        );

    // Of the named limits, those that the quota lacks are removed.
    private async Task<Step> PlanAsync(StepKind kind, IEnumerable<string> details, Quota quota, IEnumerable<string> names)
    {
        await Target.RequireAsync("ALTER_CONFIGS");
        Quota change = quota with { Limits = names.ToDictionary(name => name, quota.Limits.GetValueOrDefault) };
        return new Step(kind, [.. details], () => Call.SendAsync(AccessApi.SetQuota(), ApiClient.Json(change))) { Lane = quota.User };
    }
}
