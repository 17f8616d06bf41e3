using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Encryption;
using StreamCoord.Grains.Tiering;
using StreamCoord.Log.Tiering;

namespace StreamCoord.Grains.Backups;

/// <summary>A silo's access to the objects in the target of its backups. Thread-safe. Calls throw <see cref="IOException"/>.</summary>
internal sealed class TargetObjects(BackupSettings settings, TimeProvider time, IdSource ids, IKeySource? keys = null) : IDisposable
{
    public BackupObjects Objects { get; } =
        new(EncryptedObjects.Around(new UnreadableObjects(settings.Target), keys), settings.ObjectOptions, time) { NewId = ids.Invoke };

    public void Dispose() => Objects.Dispose();

    /// <summary>Creates a series' folder, and what a leader needs to upload there.</summary>
    public async Task<UploadTarget> PrepareAsync(BackupKeys backup, string? keyId, CancellationToken stop)
    {
        foreach (string marker in (string[])[TierSetup.MarkerOf(backup.Folder), RestoreHolds.MarkerIn(backup.Folder)])
        {
            try
            {
                await settings.Target.GetAsync(marker, 0, new byte[1], stop);
            }
            catch (Exception failure) when (failure is FileNotFoundException or ColdObjectException or TierException { IsDamage: true })
            {
                await settings.Target.PutAsync(marker, "The cluster's backups need this folder.\n"u8.ToArray(), stop);
            }
        }
        return new(backup, keyId, await Objects.PutAsync(backup, "probe", [0], stop));
    }

    /// <summary>Returns the id of the key for new objects; null if they stay plain.</summary>
    public async Task<string?> ChooseKeyAsync() => keys is null ? null : (await keys.ChooseAsync())?.Id;

    /// <summary>A backup needs only one key, so that it expires with that key as an archive does.</summary>
    public async Task RequireKeyAsync(string? keyId)
    {
        if (await ChooseKeyAsync() != keyId)
        {
            throw new IOException("The encryption key has changed during the backup.");
        }
    }
}
