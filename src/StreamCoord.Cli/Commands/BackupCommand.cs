using System.CommandLine;
using System.Text.Json.Nodes;
using StreamCoord.Silo.Backups;

namespace StreamCoord.Cli.Commands;

/// <summary>Downloads a backup of the running cluster.</summary>
internal static class BackupCommand
{
    private static readonly Argument<FileInfo> File = new("file") { Description = "The backup file, which must not exist." };

    public static Command Create() => new("backup", "Write a point-in-time backup of the running cluster.") { File };

    public static async Task<int> RunAsync(Invocation call)
    {
        FileInfo file = call.Value(File);
        using HttpResponseMessage response = await call.Gateway.OpenAsync(HttpMethod.Post, "/v1/backups", call.Stop);
        await using (FileStream target = PrivateFile.Create(file.FullName))
        {
            try
            {
                await response.Content.CopyToAsync(target, call.Stop);
            }
            catch
            {
                // A partial backup could be mistaken for a complete one.
                file.Delete();
                throw;
            }
        }
        file.Refresh();
        string zxid = response.Headers.TryGetValues("X-Zxid", out IEnumerable<string>? values) ? values.First() : "";
        call.Print(
            new JsonObject
            {
                ["file"] = file.FullName,
                ["size_bytes"] = file.Length,
                ["zxid"] = zxid,
            },
            $"Wrote {file.Length} bytes to {file.FullName}, as of zxid {zxid}."
        );
        return ExitCodes.Done;
    }
}
