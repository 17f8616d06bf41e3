using System.Globalization;
using StreamCoord.Client;

namespace SensorAlerts;

/// <summary>Prints the first alert of each sensor and window, and skips later updates. A singleton, so that it remembers them.</summary>
internal sealed class AlertPrinter : IRecordHandler<Alert>
{
    private readonly Dictionary<string, DateTimeOffset> _printed = [];

    public Task HandleAsync(Alert value, ConsumedRecord record, CancellationToken cancellationToken)
    {
        if (_printed.GetValueOrDefault(record.KeyText!) < value.From)
        {
            _printed[record.KeyText!] = value.From;
            Console.WriteLine(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{value.From:HH:mm:ss} {record.KeyText} in the {value.Place}: "
                        + $"{value.AverageCelsius:N1} °C on average, and {value.LimitCelsius:N0} °C is the limit"
                )
            );
        }
        return Task.CompletedTask;
    }
}
