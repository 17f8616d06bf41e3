using Microsoft.Extensions.Logging;
using StreamCoord.Events;
using StreamCoord.Grains.Jobs;
using StreamCoord.Problems;

namespace StreamCoord.Grains.Encryption;

/// <summary>
/// Follows a silo's key file and the cluster's agreement. It also runs without a file, so that a silo which has lost the option does not
/// write plain data. Thread-safe.
/// </summary>
/// <param name="setup">The key file.</param>
/// <param name="ledger">Resolved late, because the tree is stored in the logs, which need the tier.</param>
/// <param name="time">The clock.</param>
/// <param name="attempts">Runs the steps.</param>
/// <param name="logger">Receives each change of the key or of the problem.</param>
internal sealed partial class ClusterKeys(
    EncryptionSetup setup,
    Lazy<KeyLedger> ledger,
    TimeProvider time,
    Attempts attempts,
    ILogger<ClusterKeys> logger
) : BackgroundJob(new JobSchedule(setup.Reload is null ? 30_000 : 5_000), time, logger), IKeySource, IProblemSource
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    private static readonly ProblemKind KeyProblem = new(
        "encryption-key",
        SubjectKinds.Cluster,
        "Backups and uploads may wait, and records in the tier may be unreadable."
    )
    {
        HasNames = true,
    };

    // The last valid content of the file, and why the file has not been valid since.
    private volatile KeyRing _ring = setup.Keys;
    private volatile string? _fileProblem;

    // Null until the agreement has been read.
    private volatile KeyChoice? _choice;

    public KeyRing Ring => _ring;

    public IEnumerable<ClusterProblem> Problems => KeyProblem.OfEach("", [_fileProblem, _choice?.Problem]);

    public async ValueTask<bool> IsInUseAsync() => setup.Reload is not null || (_choice ?? await AgreeAsync()).Problem is not null;

    public async ValueTask<EncryptionKey?> ChooseAsync()
    {
        KeyChoice choice = _choice is { Refusal: null } known && IsUsable(known.Key) ? known : await AgreeAsync();
        return choice.Refusal is { } refusal ? throw new IOException(refusal) : choice.Key;

        // The file may have changed since the choice.
        bool IsUsable(EncryptionKey? key) => key is null ? _ring.Newest is null : _ring.Find(key.Id) is not null;
    }

    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        if (setup.Reload is { } reload)
        {
            string? failure = await attempts.TryAsync(async () => _ring = await reload());
            _fileProblem = failure is null ? null : $"{failure} The silo keeps its keys, but would not start again.";
        }
        await AgreeAsync();
    }

    // A round fails whenever the tree has no leader, which is reported elsewhere.
    protected override void LogFailure(Exception failure, TimeSpan retryDelay) => LogPostponed(logger, failure.Message);

    private async Task<KeyChoice> AgreeAsync()
    {
        KeyChoice? choice = null;
        if (await attempts.TryAsync(async () => choice = await ledger.Value.AgreeAsync(_ring).WaitAsync(Timeout, Time)) is { } failure)
        {
            throw new IOException($"The cluster's encryption key could not be looked up: {failure}");
        }
        KeyChoice? before = Interlocked.Exchange(ref _choice, choice);
        if (choice!.Key is { } key && key.Id != before?.Key?.Id)
        {
            LogKey(logger, key.Id);
        }
        if (choice.Problem is { } problem && problem != before?.Problem)
        {
            LogProblem(logger, problem);
        }
        return choice;
    }

    [LoggerMessage(7410, LogLevel.Information, "Backups and uploads are encrypted with the key {KeyId}.")]
    private static partial void LogKey(ILogger logger, string keyId);

    [LoggerMessage(7411, LogLevel.Warning, "Encryption: {Problem}")]
    private static partial void LogProblem(ILogger logger, string problem);

    [LoggerMessage(7412, LogLevel.Debug, "{Reason}")]
    private static partial void LogPostponed(ILogger logger, string reason);
}
