using System.CommandLine;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.ZNodes;
using StreamCoord.Silo.Backups;

namespace StreamCoord.Cli.Commands;

/// <summary>
/// Exports and imports subtrees as JSON: {"path", "data_base64", "acl", "children_created", "children": [{"name", …}]}. Ephemeral znodes
/// are skipped, because an import would make them permanent. Unlike a backup, an export is not a consistent snapshot.
/// </summary>
internal static class ZNodeTransferCommands
{
    private static readonly Argument<string> Path = new("path") { Description = "The root of the subtree." };
    private static readonly Argument<FileInfo?> File = new("file")
    {
        Description = "The output file, which must not exist. Default: standard output.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    public static IReadOnlyList<(Command Command, CommandLine.CommandAction Action)> All() =>
        [
            (new Command("export", "Write a znode and everything below it as JSON.") { Path, File }, ExportAsync),
            (ZNodeImportCommand.Create(), ZNodeImportCommand.RunAsync),
            (ZNodeCompareCommand.Create(), ZNodeCompareCommand.RunAsync),
        ];

    private static async Task<int> ExportAsync(Invocation call)
    {
        string path = call.Value(Path);
        ZNodeWithData root = await call.SendAsync(ZNodeApi.Read(ZNodeCommands.RequireAbsolute(path)));
        if (IsEphemeral(root))
        {
            throw new CliException(ExitCodes.Refused, $"{path} is ephemeral and cannot be exported.");
        }
        JsonObject tree = await ReadAsync(call, path, root)
            ?? throw new CliException(ExitCodes.Refused, $"{path} was deleted during the export. Nothing was written.");
        tree.Insert(0, "path", path);
        string text = tree.ToJsonString(
            new JsonSerializerOptions
            {
                WriteIndented = true,
                MaxDepth = ZNodeExport.DepthMax,
                Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
            }
        );
        if (call.Arguments.GetValue(File) is { } file)
        {
            await using FileStream target = PrivateFile.Create(file.FullName);
            await target.WriteAsync(Encoding.UTF8.GetBytes(text + "\n"), call.Stop);
            PrivateFile.Flush(target);
        }
        else
        {
            call.Out.WriteLine(text);
        }
        return ExitCodes.Done;
    }

    private static bool IsEphemeral(ZNodeWithData znode) => Convert.ToInt64(znode.Stat.EphemeralOwner[2..], 16) != 0;

    // Returns null if the znode has been deleted meanwhile.
    private static async Task<JsonObject?> ReadAsync(Invocation call, string path, ZNodeWithData znode)
    {
        if (await call.Gateway.FindChildrenAsync(path, call.Stop) is not { } names)
        {
            return null;
        }
        var children = new JsonArray();
        foreach (string name in names)
        {
            if (path == "/" && name == "zookeeper")
            {
                continue; // Reserved for the server.
            }
            string below = ZNodeCommands.Join(path, name);
            if (
                await call.FindAsync(ZNodeApi.Read(below)) is { } found
                && !IsEphemeral(found)
                && await ReadAsync(call, below, found) is { } child
            )
            {
                child.Insert(0, "name", name);
                children.Add(child);
            }
        }
        if (await call.FindAsync(ZNodeApi.Acl(path)) is not { } rights)
        {
            return null;
        }
        return new JsonObject
        {
            ["data_base64"] = znode.DataBase64 is { } data ? Convert.ToBase64String(data.Span) : null,
            ["acl"] = new JsonArray([.. rights.Acl]),
            ["children_created"] = StatArithmetic.ChildrenCreated(znode.Stat.Cversion, znode.Stat.NumChildren),
            ["children"] = children,
        };
    }
}
