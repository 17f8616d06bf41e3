using StreamCoord.Backups;
using StreamCoord.Grains.Encryption;

namespace StreamCoord.Grains.Backups;

/// <summary>Encrypts the backups that clients download, if the cluster has a key. Thread-safe.</summary>
internal sealed class EncryptedBackups(IBackups plain, IKeySource keys) : IBackups
{
    public async Task<BackupReply> BeginAsync()
    {
        EncryptionKey? key;
        try
        {
            key = await keys.ChooseAsync();
        }
        catch (IOException refusal)
        {
            return new BackupReply(ErrorCode.LeaderNotAvailable, $"No backup could be taken: {refusal.Message}", null);
        }
        BackupReply reply = await plain.BeginAsync();
        return key is null || reply.Backup is null ? reply : reply with { Backup = new Encrypted(reply.Backup, key) };
    }

    private sealed class Encrypted(IBackup plain, EncryptionKey key) : IBackup
    {
        public Zxid Zxid => plain.Zxid;

        public long ExpectedBytes => plain.ExpectedBytes;

        public bool IsEncrypted => true;

        public Task WriteAsync(Stream output, CancellationToken cancellationToken) =>
            Piped.RunAsync(plain.WriteAsync, input => ArchiveCipher.EncryptAsync(key, input, output, cancellationToken), cancellationToken);

        public ValueTask DisposeAsync() => plain.DisposeAsync();
    }
}
