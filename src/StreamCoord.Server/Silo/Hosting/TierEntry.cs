using System.Net;
using System.Text;
using Amazon.S3;
using StreamCoord.Grains.Backups;
using StreamCoord.Grains.Tiering;
using StreamCoord.Log.Storage;
using StreamCoord.Silo.Backups;
using StreamCoord.Silo.Data;
using StreamCoord.Silo.Options;

namespace StreamCoord.Silo.Hosting;

/// <summary>
/// Checks a silo's tier at startup. A wrong location or key is refused. A bucket that has worked before may be down, because produce and
/// local reads do not need it.
/// </summary>
internal static class TierEntry
{
    // Names the cluster's folder, once the silo has used the tier.
    private const string FileName = "tier";

    // Follows the name while the silo has keys. A release that does not read capabilities then finds no such folder, and does not start.
    private const string EncryptedNote = " (encrypted, which needs a newer version)";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    /// <exception cref="StartRefusedException">The tier is wrong, or missing although the data needs it.</exception>
    public static async Task<TierSetup?> EnterAsync(TierSettings? settings, string dataDirectory, bool hasKeys, CancellationToken stop)
    {
        string path = Path.Combine(dataDirectory, FileName);
        string? stored = DiskPaths.Exists(path) ? Encoding.UTF8.GetString(await PlainFiles.ReadBytesAsync(path)).Trim() : null;
        (string? used, string note) = (stored?.Replace(EncryptedNote, "", StringComparison.Ordinal), hasKeys ? EncryptedNote : "");
        BackupManifest? restoring = RestoredBackup.Find(dataDirectory)?.Manifest;
        if (settings is null)
        {
            return used is not null
                    ? throw new StartRefusedException(
                        $"This silo has a tier. Start it with --tier. If no topic is tiered any more, delete '{path}'."
                    )
                : restoring?.Tier is not null
                    ? throw new StartRefusedException(
                        "The restored backup refers to records in a tier. Start the silo with the original's --tier."
                    )
                : null;
        }
        await ProbeAsync(settings, used ?? restoring?.Tier, mayBeDown: used is not null, stop);
        await (used is null || stored == used + note ? Task.CompletedTask : RememberAsync(used));
        return new TierSetup(
            settings.Location,
            settings.Store,
            settings.Options,
            used is null ? RestoredBackup.FindManifest(dataDirectory)?.Zxid ?? 0 : 0,
            RememberAsync
        )
        {
            KnownOwner = used,
        };

        Task RememberAsync(string owner) =>
            Task.Factory.StartNew(
                () => AtomicFile.Write(path, Encoding.UTF8.GetBytes($"{owner}{note}\n")),
                CancellationToken.None,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default
            );
    }

    private static async Task ProbeAsync(TierSettings settings, string? owner, bool mayBeDown, CancellationToken stop)
    {
        try
        {
            if (owner is not null)
            {
                await settings
                    .Store.GetAsync(TierSetup.MarkerOf(owner), 0, new byte[1], stop)
                    .WaitAsync(mayBeDown ? Patience : Timeout.InfiniteTimeSpan, TimeProvider.System, stop);
                return;
            }
            string probe = $"probe-{Guid.NewGuid():n}";
            await settings.Store.PutAsync(probe, new byte[1], stop);
            await settings.Store.GetAsync(probe, 0, new byte[1], stop);
            await settings.Store.DeleteAsync(probe, stop);
        }
        catch (FileNotFoundException) when (owner is not null)
        {
            throw new StartRefusedException(TierSetup.DescribeMismatch(settings.Location, owner));
        }
        catch (Exception failure) when (failure is IOException or TimeoutException)
        {
            if (
                !mayBeDown
                || failure is StoreRefusedException
                || failure.InnerException
                    is UnauthorizedAccessException
                        // Ceph and Amazon S3 also use 400 and 403 for states that pass, with the right key and bucket.
                        or AmazonS3Exception
                        {
                            StatusCode: < HttpStatusCode.RequestTimeout,
                            ErrorCode: not ("QuotaExceeded" or "UserSuspended" or "RequestTimeTooSkewed" or "RequestTimeout"),
                        }
            )
            {
                throw new StartRefusedException($"The tier '{settings.Location}' cannot be used. {failure.Message}");
            }
        }
    }
}
