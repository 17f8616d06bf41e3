using System.Text;
using System.Text.Unicode;
using StreamCoord.Api.Models;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Http.ZNodes;

/// <summary>Converts the tree's replies to the API's models. Pure.</summary>
internal static class ZNodeModels
{
    public static ZNodeWithData WithData(string path, ZNodeReply reply) =>
        new(path, reply.Data, reply.Data is { } data && Utf8.IsValid(data.Span) ? Encoding.UTF8.GetString(data.Span) : null, StatOf(reply));

    public static Stat StatOf(ZNodeReply reply) => reply.Stat!.Value.ToModel();

    public static string[] NamesOf(ZNodeReply reply) => [.. (reply.Names ?? []).Order(StringComparer.Ordinal)];

    public static Stat ToModel(this ZNodeStat stat) =>
        new(
            stat.Czxid.ToString(),
            stat.Mzxid.ToString(),
            stat.Pzxid.ToString(),
            stat.CtimeMs,
            stat.MtimeMs,
            stat.Version,
            stat.Cversion,
            stat.Aversion,
            stat.EphemeralOwner.ToString(),
            stat.DataLength,
            stat.ChildCount
        );
}
