using System.Globalization;
using Microsoft.Extensions.Options;
using StreamCoord.Log;
using StreamCoord.Records;

namespace StreamCoord.Grains.Partitions;

/// <summary>Validates the <c>StreamCoord:Log</c> section. Errors name the key and its valid range.</summary>
internal sealed class LogOptionsValidator : IValidateOptions<LogOptions>
{
    private const long KiB = 1024;
    private const long GiB = 1024 * 1024 * 1024;

    public ValidateOptionsResult Validate(string? name, LogOptions options)
    {
        List<string> problems = [];
        Check(nameof(LogOptions.AppendThreads), options.AppendThreads, 1, 256);
        Check(nameof(LogOptions.ReadThreads), options.ReadThreads, 1, 256);
        Check(nameof(LogOptions.GroupBytesMax), options.GroupBytesMax, 64 * KiB, GiB);
        Check(nameof(LogOptions.QueuedBytesMax), options.QueuedBytesMax, 1024 * KiB, GiB);
        if (options.WalBytes != 0)
        {
            Check(nameof(LogOptions.WalBytes), options.WalBytes, 1024 * KiB, GiB / 4, "0 (off) or ");
        }
        if (options.FreeBytesMin != -1)
        {
            Check(nameof(LogOptions.FreeBytesMin), options.FreeBytesMin, 0, 1024L * GiB, "-1 (automatic) or ");
        }
        if (options.StallTimeoutMs != 0)
        {
            Check(nameof(LogOptions.StallTimeoutMs), options.StallTimeoutMs, 1_000, int.MaxValue, "0 (off) or ");
        }
        if (options.ScrubIntervalMs != 0)
        {
            Check(nameof(LogOptions.ScrubIntervalMs), options.ScrubIntervalMs, 1_000, long.MaxValue, "0 (off) or ");
        }
        Check(nameof(LogOptions.ScrubBytesPerSecond), options.ScrubBytesPerSecond, 64 * KiB, long.MaxValue);
        if (options.ReserveBytes is not (-1 or 0))
        {
            Check(nameof(LogOptions.ReserveBytes), options.ReserveBytes, 1024 * KiB, 16 * GiB, "-1 (automatic), 0 (off) or ");
        }
        Check(nameof(LogOptions.IdleCloseMs), options.IdleCloseMs, 100, int.MaxValue);
        Check(nameof(LogOptions.MaintenanceIntervalMs), options.MaintenanceIntervalMs, 100, int.MaxValue);
        Check(nameof(LogOptions.CompactionIntervalMs), options.CompactionIntervalMs, 100, int.MaxValue);
        if (options.MaintenanceBytesPerSecond != 0)
        {
            Check(
                nameof(LogOptions.MaintenanceBytesPerSecond),
                options.MaintenanceBytesPerSecond,
                64 * KiB,
                long.MaxValue,
                "0 (no limit) or "
            );
        }
        Check(nameof(LogOptions.CompactionKeysMax), options.CompactionKeysMax, 1_000, int.MaxValue);
        Check(nameof(LogOptions.KeyIndexMemoryBytes), options.KeyIndexMemoryBytes, 1024 * KiB, long.MaxValue);
        if (options.DecompressedBytesMax != 0)
        {
            Check(
                nameof(LogOptions.DecompressedBytesMax),
                options.DecompressedBytesMax,
                1024 * KiB,
                BatchCompression.StoredDecompressedBytesMax,
                "0 (automatic) or "
            );
        }
        Check(nameof(LogOptions.ProducerIdExpirationMs), options.ProducerIdExpirationMs, 1, long.MaxValue);
        return problems.Count == 0 ? ValidateOptionsResult.Success : ValidateOptionsResult.Fail(problems);

        void Check(string key, long value, long min, long max, string orElse = "")
        {
            if (value < min || value > max)
            {
                problems.Add(
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"StreamCoord:Log:{key} is {value}; expected {orElse}a number from {min} to {max}."
                    )
                );
            }
        }
    }
}
