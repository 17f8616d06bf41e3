using System.Buffers.Text;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Commands;
using StreamCoord.Coordination;
using StreamCoord.Coordination.Acls;

namespace StreamCoord.Cli.Apply;

/// <summary>What a file says about a znode. Null leaves its data or its ACL as it is. A secret is the source of the data.</summary>
internal sealed record WantedZNode(byte[]? Data, Reference? Secret, IReadOnlyList<string>? Acl);

/// <summary>Persistent znodes. Missing parents are created without data, and are never pruned.</summary>
internal sealed partial class ZNodeSection(Target target, IReadOnlyList<string> exported)
    : Section<WantedZNode, ZNodeWithData>(target, "znodes", "znode")
{
    private const string Open = "world:anyone:cdrwa";
    private const string ForChildren = "world:anyone:ca";
    private const int ShownCharsMax = 80;

    // The ancestors of the listed znodes. Threads that compute them at once get the same result.
    private HashSet<string>? _parents;

    // A 'digest' entry that was read without the admin permission has an x for its hash, so no user matches it. The scheme 'auth' is stored
    // as the caller's own identity, so it would never match the file.
    [GeneratedRegex("^(?<who>world:anyone|(sasl|x509|ip):.+|digest:[^:]+:[^:]{2,}):(?<permissions>[cdrwa]*)$")]
    private static partial Regex AclEntry { get; }

    public static string? CheckPath(string path) =>
        path == "/" ? "The root belongs to the service. Name a znode below it." : ZNodePath.Check(path);

    public override void Read(YamlValue content)
    {
        foreach (YamlValue znode in content.Entries())
        {
            znode.Require(CheckPath(znode.Key));
            YamlFields? fields = znode.IsMapping || znode.IsNull ? znode.Fields("data", "data_base64", "acl") : null;
            (YamlValue? data, YamlValue? encoded) = (fields is null ? znode : fields["data"], fields?["data_base64"]);
            encoded?.Require(data is null && Base64.IsValid(encoded.Text()) ? null : "'data_base64' must be Base64, and replaces 'data'.");
            Reference? secret = data is { IsMapping: true } ? new(data) : null;
            byte[]? bytes =
                encoded is not null ? Convert.FromBase64String(encoded.Text())
                : data is not null ? Encoding.UTF8.GetBytes(secret?.Read() ?? data.Text())
                : null;
            string[]? acl = fields?["acl"]?.Items().Select(ReadAclEntry).Distinct().ToArray();
            znode.Require(acl is [] ? $"'acl' is empty. Name an entry, such as {Open}." : null);
            Add(znode.Key, new(bytes, secret, acl), znode);
        }
    }

    public override async Task<JsonNode> ExportAsync()
    {
        // A subtree that is missing is an error, unlike a descendant that is deleted meanwhile.
        await Target.SelectAsync(exported, path => Call.SendAsync(ZNodeApi.Stat(path)));
        List<string> paths = [];
        for (IReadOnlyList<string> level = exported; level.Count > 0; )
        {
            paths.AddRange(level);
            level = [.. (await Target.SelectAsync(level, ListChildrenAsync)).SelectMany(children => children)];
        }
        return new JsonObject(
            (await Target.FindEachAsync([.. paths.Distinct()], ExportAsync))
                .OrderBy(each => each.Key, StringComparer.Ordinal)
                .Select(each => KeyValuePair.Create(each.Key, (JsonNode?)each.Value))
        );
    }

    protected override async Task<IReadOnlyDictionary<string, ZNodeWithData>> FindAsync(IReadOnlyList<string> names) =>
        await Target.FindEachAsync(names, path => Call.FindAsync(ZNodeApi.Read(path)));

    protected override string IdentityOf(ZNodeWithData present) => present.Stat.Czxid;

    protected override async Task<Step> CreateAsync(string name, WantedZNode wanted)
    {
        await RequireAllowedAsync(name);
        string?[] details = [wanted.Data is null ? null : $"data: {Show(wanted)}", wanted.Acl is null ? null : $"acl: {Show(wanted.Acl)}"];
        // Without authorization, there is no super user to bypass an ACL. The ACL therefore allows children until the run ends.
        IReadOnlyList<string>? acl =
            wanted.Acl is not null && await ForbidsChildrenAsync(name, wanted.Acl) ? [.. wanted.Acl, ForChildren] : wanted.Acl;
        return new(StepKind.Create, [.. details.OfType<string>()], async () =>
            (await Target.ZNodes.CreateAsync(name, wanted.Data, acl)).Czxid
        )
        {
            Finish = acl == wanted.Acl ? null : () => Call.SendAsync(ZNodeApi.SetAcl(name, string.Join(',', wanted.Acl!))),
            Basis = BasisOf(wanted),
            Stage = DepthOf(name),
        };
    }

    protected override async Task<Step?> ChangeAsync(string name, WantedZNode wanted, ZNodeWithData present)
    {
        await RequireAllowedAsync(name);
        if (IsEphemeral(present))
        {
            throw Target.Obstacle("It is ephemeral, and belongs to a client's session. Choose another path.");
        }
        bool setsData = wanted.Data is { } data && !data.AsSpan().SequenceEqual((present.DataBase64 ?? default).Span);
        // The service adds the entry of a subtree's owner itself.
        string[] acl =
        [
            .. (wanted.Acl is null ? [] : (await Call.SendAsync(ZNodeApi.Acl(name))).Acl).Where(entry =>
                !IsOwner(entry) || wanted.Acl!.Any(IsOwner)
            ),
        ];
        bool setsAcl = wanted.Acl is not null && !acl.ToHashSet().SetEquals(wanted.Acl);
        // The former data is not shown, because it may have been a secret.
        string?[] details =
        [
            setsData ? $"data: {Counted.Of(present.Stat.DataLength, "byte")} -> {Show(wanted)}" : null,
            setsAcl ? $"acl: {Show(acl)} -> {Show(wanted.Acl!)}" : null,
        ];
        return !setsData && !setsAcl ? null : new Step(StepKind.Change, [.. details.OfType<string>()], async () =>
            {
                await (setsData ? Target.ZNodes.SetAsync(name, wanted.Data, present.Stat.Version) : Task.CompletedTask);
                await (setsAcl ? Target.ZNodes.SetAclAsync(name, wanted.Acl!, present.Stat.Aversion) : Task.CompletedTask);
            }) { Basis = $"{present.Stat.Version} {present.Stat.Aversion} {BasisOf(wanted)}", Stage = DepthOf(name) };
    }

    protected override async Task<Step> DeleteAsync(string name, ZNodeWithData present)
    {
        IReadOnlyList<string> children = await Call.Gateway.ListChildrenAsync(name, Call.Stop);
        return children.Select(child => ZNodeCommands.Join(name, child)).FirstOrDefault(child => !Pruned.Contains(child)) is { } other
            ? throw Target.Obstacle($"Its child {other} is not pruned. List the znode again, or delete that child.")
            : new Step(StepKind.Delete, [], () => Target.ZNodes.DeleteAsync(name, present.Stat.Version))
            {
                Basis = $"{present.Stat.Version}",
                Stage = -DepthOf(name),
            };
    }

    private static string ReadAclEntry(YamlValue entry) =>
        AclEntry.Match(entry.IsMapping ? new Reference(entry).Read().Trim() : entry.Text()) is { Success: true } match
            ? $"{match.Groups["who"]}:{string.Concat("cdrwa".Where(match.Groups["permissions"].Value.Contains))}"
            : throw entry.Refuse(
                $"An entry of 'acl' has the form scheme:id:permissions, such as {Open}. The schemes are world, sasl, x509, ip and digest."
            );

    private static bool IsOwner(string entry) => entry.StartsWith($"sasl:{SubtreeOwners.Prefix}", StringComparison.Ordinal);

    private static bool IsEphemeral(ZNodeWithData znode) => Convert.ToInt64(znode.Stat.EphemeralOwner, 16) != 0;

    private static int DepthOf(string path) => path.Count(each => each == '/');

    // The id of a plan is public, so it must not let anyone test guesses of a secret.
    private static string BasisOf(WantedZNode wanted) =>
        wanted is { Secret: null, Data: { } data } ? Plan.Digest(Convert.ToBase64String(data)) : "";

    private static string Show(WantedZNode wanted) =>
        wanted.Secret?.ToString()
        ?? (
            wanted.Data is { Length: <= ShownCharsMax } data && System.Text.Unicode.Utf8.IsValid(data)
                ? $"'{Encoding.UTF8.GetString(data).ReplaceLineEndings(@"\n")}'"
                : Counted.Of(wanted.Data!.Length, "byte")
        );

    // The id of a 'digest' entry has a password's hash.
    private static string Show(IEnumerable<string> acl) =>
        string.Join(", ", acl.Select(entry => entry.Split(':') is ["digest", var user, _, var rest] ? $"digest:{user}:x:{rest}" : entry));

    private async Task<bool> ForbidsChildrenAsync(string path, IReadOnlyList<string> acl) =>
        !Target.IsAuthorizationEnabled
        && (_parents ??= [.. Listed.SelectMany(znode => ZNodePath.AncestorsOf(znode.Key))]).Contains(path)
        && !(await Call.SendAsync(ZNodeApi.Permissions("/", string.Join(',', acl)))).Permissions.Contains('c', StringComparison.Ordinal);

    private async Task RequireAllowedAsync(string path)
    {
        if (await Target.ZNodes.CheckAsync(path) is { } problem)
        {
            throw Target.Obstacle(problem);
        }
    }

    private async Task<IEnumerable<string>> ListChildrenAsync(string path) =>
        !await Target.ZNodes.IsConfidentialAsync(path) && await Call.Gateway.FindChildrenAsync(path, Call.Stop) is { } names
            ? names.Select(name => ZNodeCommands.Join(path, name))
            : [];

    private async Task<JsonNode?> ExportAsync(string path)
    {
        if (
            await Target.ZNodes.CheckAsync(path) is not null
            || await Call.FindAsync(ZNodeApi.Read(path)) is not { } znode
            || await Call.FindAsync(ZNodeApi.Acl(path)) is not { Acl: var acl }
            || IsEphemeral(znode)
            || (znode is { Text: null, DataBase64: { } packed } && Inventory.TryRead(packed) is not null)
        )
        {
            return null;
        }
        string? text = znode.Text is "" ? null : znode.Text;
        return text is not null && acl is [Open]
            ? text
            : Without.Nulls(
                new()
                {
                    ["data"] = text,
                    ["data_base64"] = znode is { Text: null, DataBase64: { IsEmpty: false } data }
                        ? Convert.ToBase64String(data.Span)
                        : null,
                    ["acl"] = acl is [Open] ? null : new JsonArray([.. acl]),
                }
            );
    }
}
