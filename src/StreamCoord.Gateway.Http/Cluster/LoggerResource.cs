using StreamCoord.Api.Models;
using StreamCoord.Brokers;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.Cluster;

/// <summary><c>/v1/brokers/{broker}/loggers</c>.</summary>
internal sealed class LoggerResource(ILogLevels levels)
{
    public async Task<Page<LoggerSummary>> ListAsync(HttpContext context)
    {
        IReadOnlyList<LoggerLevel> all = await AskAsync(() => levels.DescribeAsync(RequestParameters.Broker(context)));
        return ListQuery
            .Of(context)
            .Apply(
                all.OrderBy(logger => !logger.IsChanged).Select(logger => new LoggerSummary(logger.Name, logger.Level, logger.IsChanged)),
                logger => logger.Name
            );
    }

    public async Task PatchAsync(HttpContext context)
    {
        LoggerChanges body = await JsonBody.ReadAsync<LoggerChanges>(context);
        ConfigChange[] changes = body.Levels is { Count: > 0 } wanted
            ? [.. wanted.Select(level => new ConfigChange(level.Key, level.Value))]
            : throw new RequestException(GatewayErrors.InvalidRequest("Specify levels, with the name of at least one logger."));
        ConfigReply reply = await AskAsync(() => levels.AlterAsync(RequestParameters.Broker(context), changes, validateOnly: false));
        RequestException.ThrowIfFailed(reply.Error, reply.Message);
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private static async Task<T> AskAsync<T>(Func<Task<T>> ask)
    {
        try
        {
            return await ask();
        }
        catch (IOException failure)
        {
            throw new RequestException(GatewayErrors.NotFound(failure.Message));
        }
    }
}
