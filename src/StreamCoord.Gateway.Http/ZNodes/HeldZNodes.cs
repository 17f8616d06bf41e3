using System.Text.Json.Nodes;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Http.ZNodes;

/// <summary>Makes the tree itself check a request's <see cref="HeldState"/>, in the same transaction as its change. Pure.</summary>
internal static class HeldZNodes
{
    public static async Task<ZNodeReply> SendAsync(
        IReadOnlyList<JsonObject> held,
        ZNodeOperation operation,
        Func<ZNodeOperation, Task<ZNodeReply>> ask
    )
    {
        (string Path, JsonObject Stat)[] znodes =
        [
            .. from members in held
            where members["stat"] is JsonObject && (members["summary"] as JsonObject)?["path"] is JsonValue
            select ($"{members["summary"]!["path"]}", members["stat"]!.AsObject()),
        ];
        if (operation is SetAclOperation { ExpectedVersion: WriteOperation.AnyVersion } set)
        {
            // A multi cannot set an ACL.
            JsonNode? aversion = znodes.FirstOrDefault(each => each.Path == set.Path).Stat?["aversion"];
            return await ask(aversion is null ? set : set with { ExpectedVersion = VersionOf(aversion) });
        }
        if (znodes is [] || operation is not (MultiOperation or CreateOperation or SetDataOperation or DeleteOperation))
        {
            return await ask(operation);
        }
        ZNodeReply reply = await ask(
            new MultiOperation([.. znodes.Select(CheckOf), .. (operation as MultiOperation)?.Operations ?? [(WriteOperation)operation]])
        );
        return reply.Results is not { } results ? reply
            : results.Take(znodes.Length).Any(result => result.Error is ZNodeError.NoNode or ZNodeError.BadVersion)
                ? throw Conditions.Outdated("Another client has just changed the znode.")
            : operation is MultiOperation ? reply with { Results = [.. results.Skip(znodes.Length)] }
            : reply.IsOk ? results[^1]
            : reply with { Results = null };
    }

    private static CheckOperation CheckOf((string Path, JsonObject Stat) znode) =>
        new(znode.Path, znode.Stat["version"] is { } version ? VersionOf(version) : WriteOperation.AnyVersion)
        {
            Czxid = znode.Stat["czxid"] is JsonValue czxid ? new(Convert.ToInt64($"{czxid}", 16)) : Zxid.Zero,
        };

    // It equals an int, but may be written as 3.0.
    private static int VersionOf(JsonNode version) => version is JsonValue value ? (int)(double)value : WriteOperation.AnyVersion;
}
