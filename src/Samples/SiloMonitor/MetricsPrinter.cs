using System.Globalization;
using StreamCoord.Client;

namespace SiloMonitor;

/// <summary>Prints new measurements, including those written by other monitors.</summary>
internal sealed class MetricsPrinter : IRecordHandler<Measurement>
{
    public Task HandleAsync(Measurement value, ConsumedRecord record, CancellationToken cancellationToken) =>
        Console.Out.WriteLineAsync(
            string.Create(
                CultureInfo.InvariantCulture,
                $"{record.KeyText}: {value.RecordsPerSecond:N0} records/s, {value.BytesPerSecond / 1_000:N1} kB/s, "
                    + $"{value.FlushMs:N2} ms per flush"
            ),
            cancellationToken
        );
}
