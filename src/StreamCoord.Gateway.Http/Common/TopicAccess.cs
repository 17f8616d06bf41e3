using StreamCoord.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Http;

/// <summary>Blocks reads of the znode tree's topic unless they are enabled. Thread-safe.</summary>
internal sealed class TopicAccess(ZNodeOptions options)
{
    /// <summary>Returns the topic in the path, after checking that it is readable.</summary>
    public string Readable(HttpContext context)
    {
        string name = RequestParameters.Topic(context);
        RequireReadable(name);
        return name;
    }

    /// <summary>Throws if reading the topic is disabled for all clients.</summary>
    public void RequireReadable(string name)
    {
        if (JournalTopics.Contains(name))
        {
            RequestException.Throw(
                GatewayErrors.Of(ErrorCode.TopicAuthorizationFailed, $"The topic '{name}' is internal: clients cannot read it.")
            );
        }
        if (name == IZNodeTreeGrain.TreeName && !options.TopicReadable)
        {
            RequestException.Throw(
                GatewayErrors.Of(
                    ErrorCode.TopicAuthorizationFailed,
                    $"The topic '{name}' exposes the data of all znodes regardless of their ACLs. "
                        + $"It can be read only if StreamCoord:ZNodes:{nameof(ZNodeOptions.TopicReadable)} is true."
                )
            );
        }
    }
}
