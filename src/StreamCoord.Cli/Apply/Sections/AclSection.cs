using System.Text.Json;
using System.Text.Json.Nodes;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Commands;
using StreamCoord.Security;

namespace StreamCoord.Cli.Apply;

/// <summary>ACLs. An entry has the flags of <c>acls add</c>, and stands for one ACL for each of its operations.</summary>
internal sealed class AclSection(Target target) : Section<KafkaAcl, KafkaAcl>(target, "acls", "ACL")
{
    private const string Cluster = "cluster";

    private static readonly Dictionary<string, AclResourceType> Resources = new()
    {
        ["topic"] = AclResourceType.Topic,
        ["group"] = AclResourceType.Group,
        ["transactional_id"] = AclResourceType.TransactionalId,
        ["subject"] = AclResourceType.Subject,
        ["subtree"] = AclResourceType.Subtree,
        ["tokens_of"] = AclResourceType.User,
        ["delegation_token"] = AclResourceType.DelegationToken,
        [Cluster] = AclResourceType.Cluster,
    };

    private static readonly Dictionary<string, string> KeyOfType = Resources.ToDictionary(each => WordOf(each.Value), each => each.Key);

    private static readonly Dictionary<string, AclOperation> Operations = Enum.GetValues<AclOperation>()
        .Where(operation => operation > AclOperation.Any)
        .ToDictionary(operation => WordOf(operation), StringComparer.OrdinalIgnoreCase);

    private static readonly string[] Keys = ["principal", "operations", .. Resources.Keys, "prefixed", "host", "deny"];

    public override void Read(YamlValue content)
    {
        foreach (YamlValue entry in content.Items())
        {
            YamlFields fields = entry.Fields(Keys);
            AclPattern pattern = ReadPattern(entry, fields);
            IReadOnlyList<YamlValue> operations = fields.Required("operations").Items();
            entry.Require(operations is [] ? "'operations' is empty. Name at least one, such as read." : null);
            foreach (YamlValue operation in operations)
            {
                var rule = new AclRule(
                    AclCommands.NameOf(fields.Required("principal").Text()),
                    fields["host"]?.Text() ?? "*",
                    Operations.TryGetValue(operation.Text().Replace('-', '_'), out AclOperation known)
                        ? known
                        : throw operation.Refuse(
                            $"'{operation.Text()}' is not an operation. They are: {string.Join(", ", Operations.Keys).ToLowerInvariant()}."
                        ),
                    fields["deny"]?.Flag() == true ? AclEffect.Deny : AclEffect.Allow
                );
                entry.Require(new AclBinding(pattern, rule).Check());
                var acl = new KafkaAcl(
                    WordOf(pattern.ResourceType),
                    pattern.Name,
                    WordOf(pattern.PatternType),
                    rule.Principal,
                    rule.Host,
                    WordOf(rule.Operation),
                    WordOf(rule.Permission)
                );
                Add(NameOf(acl), acl, operation);
            }
        }
    }

    public override async Task<JsonNode> ExportAsync() =>
        new JsonArray([
            .. (await Call.ListAsync(v3 => v3.Acls()))
                .OrderBy(NameOf, StringComparer.Ordinal)
                .GroupBy(acl => NameOf(acl with { Operation = "" }))
                .OrderBy(same => same.First().Principal, StringComparer.Ordinal)
                .Select(same => EntryOf(same.First(), same.Select(acl => acl.Operation.ToLowerInvariant()))),
        ]);

    protected override async Task<IReadOnlyDictionary<string, KafkaAcl>> FindAsync(IReadOnlyList<string> names) =>
        (await Call.ListAsync(v3 => v3.Acls())).DistinctBy(NameOf).ToDictionary(NameOf);

    // A denial is added before what it narrows, and removed after it.
    protected override async Task<Step> CreateAsync(string name, KafkaAcl wanted)
    {
        await Target.RequireAsync("ALTER");
        return new Step(StepKind.Create, [], () =>
            Call.SendAsync(v3 => v3.CreateAcls(), ApiClient.Json(new AclBatchBody([wanted.ToBody()])))
        )
        {
            Stage = IsDenial(wanted) ? 0 : 1,
            Lane = LaneOf(wanted),
        };
    }

    protected override async Task<Step> DeleteAsync(string name, KafkaAcl present)
    {
        await Target.RequireAsync("ALTER");
        return new Step(StepKind.Delete, [], () => Call.SendAsync(v3 => v3.RemoveAcl(present)))
        {
            Stage = IsDenial(present) ? 1 : 0,
            Lane = LaneOf(present),
        };
    }

    private static AclPattern ReadPattern(YamlValue entry, YamlFields fields)
    {
        if (Resources.Keys.Select(key => fields[key]).OfType<YamlValue>().ToArray() is not [var resource])
        {
            throw entry.Refuse($"An ACL needs exactly one of these keys: {string.Join(", ", Resources.Keys)}.");
        }
        AclResourceType type = Resources[resource.Key];
        string name = type switch
        {
            AclResourceType.Cluster => resource.Flag() ? AclPattern.ClusterName : throw resource.Refuse("'cluster' must be true."),
            AclResourceType.User when resource.Text() != AclPattern.Wildcard => AclCommands.NameOf(resource.Text()),
            _ => resource.Text(),
        };
        return new(type, name, fields["prefixed"]?.Flag() == true ? AclPatternType.Prefixed : AclPatternType.Literal);
    }

    private static JsonObject EntryOf(KafkaAcl acl, IEnumerable<string> operations)
    {
        string resource = KeyOfType[acl.ResourceType];
        return Without.Nulls(
            new()
            {
                ["principal"] = acl.Principal,
                ["operations"] = new JsonArray([.. operations]),
                [resource] = resource == Cluster ? true : acl.ResourceName,
                ["prefixed"] = acl.PatternType == "PREFIXED" ? true : null,
                ["host"] = acl.Host == "*" ? null : acl.Host,
                ["deny"] = IsDenial(acl) ? true : null,
            }
        );
    }

    // Users choose the principal and the resource's name, so those are quoted: no two ACLs may have the same text.
    private static string NameOf(KafkaAcl acl) =>
        $"{(IsDenial(acl) ? "deny" : "allow")} {Quote(acl.Principal)} {acl.Operation.ToLowerInvariant()} "
        + $"{KeyOfType[acl.ResourceType]}{(acl.PatternType == "PREFIXED" ? " prefix" : "")} {Quote(acl.ResourceName)}"
        + (acl.Host == "*" ? "" : $" from {acl.Host}");

    private static string Quote(string name) => $"'{name.Replace("'", "''", StringComparison.Ordinal)}'";

    private static string LaneOf(KafkaAcl acl) => $"{acl.ResourceType} {acl.PatternType} {acl.ResourceName}";

    private static bool IsDenial(KafkaAcl acl) => acl.Permission == "DENY";

    private static string WordOf(Enum value) => JsonNamingPolicy.SnakeCaseUpper.ConvertName(value.ToString());
}
