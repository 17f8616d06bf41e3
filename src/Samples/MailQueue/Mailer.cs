using System.Diagnostics;
using Microsoft.Extensions.Configuration;
using StreamCoord.Client;

namespace MailQueue;

/// <summary>A job.</summary>
internal sealed record SendMail(string Address);

/// <summary>Pretends to send mails. The copy named "one" crashes instead.</summary>
internal sealed class Mailer(IConfiguration configuration, TextWriter output) : IJobHandler<SendMail>
{
    public async Task HandleAsync(SendMail value, QueueJob job, CancellationToken cancellationToken)
    {
        if (configuration["Copy"] == "one")
        {
            await output.WriteLineAsync($"crashes while it holds {value.Address}", cancellationToken);
            Process.GetCurrentProcess().Kill();
        }
        (string outcome, Task<bool> answer) = (value.Address, job.DeliveryCount) switch
        {
            ("nowhere", _) => ("rejected", job.RejectAsync("This is not an address.", cancellationToken)),
            ("busy@example.com", 1) => ("postponed", job.RetryAsync(TimeSpan.FromSeconds(2), "The mailbox is busy.", cancellationToken)),
            // Returning would complete it too, but this sample prints the outcome.
            _ => ("sent", job.CompleteAsync(cancellationToken)),
        };
        await output.WriteLineAsync(
            $"has {(await answer ? outcome : "lost")} {value.Address} on delivery {job.DeliveryCount}",
            CancellationToken.None
        );
    }
}
