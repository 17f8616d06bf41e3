using System.CommandLine;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using StreamCoord.Api;
using StreamCoord.Cli.Backups;
using StreamCoord.Grains.Backups;
using StreamCoord.Grains.Encryption;
using StreamCoord.Log.Storage;
using StreamCoord.Log.Tiering;
using StreamCoord.Silo.Backups;

namespace StreamCoord.Cli.Commands;

/// <summary>Downloads a backup of the running cluster, and reads it back.</summary>
internal static class BackupCommand
{
    private static readonly Argument<FileInfo> File = new("file") { Description = "The backup file, which must not exist." };

    private static readonly Option<string?> Keys = new("--key-file")
    {
        Description = "The cluster's key file, with which an encrypted backup is verified.",
    };

    public static Command Create() => new("backup", "Write a point-in-time backup of the running cluster.") { File, Keys };

    public static async Task<int> RunAsync(Invocation call)
    {
        FileInfo file = call.Value(File);
        KeyRing keys = Stores.ReadKeys(call.Value(Keys));
        using HttpResponseMessage response = await call.Gateway.OpenAsync(ClusterApi.Backup(), call.Stop);
        FileStream target = PrivateFile.Create(file.FullName);
        string? gap = null;
        try
        {
            await using (target)
            {
                await DownloadAsync(response, target, call.Stop);
                PrivateFile.Flush(target);
            }
            new PhysicalDisk().FlushDirectory(file.DirectoryName!);
            gap = await VerifyAsync(call, file, keys);
        }
        catch (MissingKeyException missing)
        {
            // The job that downloads backups need not be able to read them. A wrong key is a mistake, but says nothing about the file.
            if (keys.Keys.Count > 0)
            {
                throw new CliException(ExitCodes.Refused, $"The backup was kept, but not verified. {missing.Message}");
            }
            call.Terminal.Note("The backup is encrypted, and was not verified. To verify it, add --key-file.");
        }
        catch
        {
            // A partial backup could be mistaken for a complete one.
            new PhysicalDisk().Delete(file.FullName);
            throw;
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
        return gap is null ? ExitCodes.Done : throw new CliException(ExitCodes.Damaged, $"The backup was kept, but is incomplete. {gap}");
    }

    // The silo can only report a failure in the middle of the archive by closing the connection.
    private static async Task DownloadAsync(HttpResponseMessage response, FileStream target, CancellationToken stop)
    {
        try
        {
            await response.Content.CopyToAsync(target, stop);
        }
        catch (HttpRequestException cut) when (cut.InnerException is HttpIOException or IOException { InnerException: SocketException })
        {
            throw new CliException(
                ExitCodes.Refused,
                $"The silo did not complete the backup, so no file was kept. Its log has the cause. {cut.InnerException.Message}"
            );
        }
    }

    // Returns what the intact archive lacks, or null.
    private static async Task<string?> VerifyAsync(Invocation call, FileInfo file, KeyRing keys)
    {
        using var progress = new ArchiveProgress(call.Terminal, "Verifying");
        EncryptedStore store = Stores.Decrypt(call, new DirectoryStore(file.DirectoryName!), keys);
        var tables = new ArchivedTables();
        var reader = new BackupReader(store, file.Name)
        {
            Progress = progress.Show,
            Extract = tables.Take,
            ExtractTableFileAsync = tables.TakeFileAsync,
        };
        try
        {
            BackupContents contents = await reader.ReadAsync(call.Stop);
            var backup = BackupManifest.Read(
                contents.Damage is { } damage ? throw new InvalidDataException(damage) : contents.Manifest.Span
            );
            return await tables.FindGapAsync(backup, files: null, call.Stop);
        }
        catch (InvalidDataException problem)
        {
            throw new CliException(
                ExitCodes.Damaged,
                $"{file.FullName} was damaged when it was read back, and has been deleted. {problem.Message} "
                    + "Check the disk and the silo's log."
            );
        }
    }
}
