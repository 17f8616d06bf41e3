using System.Text;
using StreamCoord.Backups;

namespace StreamCoord.Gateway.Http.Tests.Fakes;

/// <summary>Fake backups with a configurable outcome.</summary>
internal sealed class FakeBackups : IBackups
{
    public const string Content = "an archive";

    /// <summary>The reply that rejects backups, or null to accept them.</summary>
    public BackupReply? Refusal { get; set; }

    /// <summary>The number of bytes written before a backup fails, or null for no failure.</summary>
    public int? FailsBehind { get; set; }

    /// <summary>The number of disposed backups.</summary>
    public int EndedCount { get; private set; }

    public Task<BackupReply> BeginAsync() => Task.FromResult(Refusal ?? new BackupReply(ErrorCode.None, null, new FakeBackup(this)));

    private sealed class FakeBackup(FakeBackups owner) : IBackup
    {
        public Zxid Zxid => new(0x100000007);

        public async Task WriteAsync(Stream output, CancellationToken cancellationToken)
        {
            byte[] bytes = Encoding.ASCII.GetBytes(Content);
            await output.WriteAsync(bytes.AsMemory(0, owner.FailsBehind ?? bytes.Length), cancellationToken);
            await output.FlushAsync(cancellationToken);
            if (owner.FailsBehind is not null)
            {
                throw new BackupFailedException("orders-0 could not be read at offset 7: the disk failed.");
            }
        }

        public ValueTask DisposeAsync()
        {
            owner.EndedCount++;
            return ValueTask.CompletedTask;
        }
    }
}
