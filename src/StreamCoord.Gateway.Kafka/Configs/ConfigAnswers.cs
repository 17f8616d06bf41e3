using StreamCoord.Brokers;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Kafka.Configs;

/// <summary>Fills in the common fields of DescribeConfigs results.</summary>
internal static class ConfigAnswers
{
    /// <summary>Adds the value's source and, if requested, its synonyms and documentation.</summary>
    /// <param name="answer">The result to complete.</param>
    /// <param name="set">The configured values, in order of precedence.</param>
    /// <param name="default">The default value, or null.</param>
    /// <param name="documentation">The description of the configuration.</param>
    /// <param name="request">The client's request.</param>
    /// <param name="defaultName">The synonym that has the default, if it is not the configuration itself.</param>
    public static DescribeConfigsResponse.DescribeConfigsResourceResult With(
        this DescribeConfigsResponse.DescribeConfigsResourceResult answer,
        IReadOnlyList<SetConfig> set,
        string? @default,
        string documentation,
        DescribeConfigsRequest request,
        string? defaultName = null
    )
    {
        answer.ConfigSource = (sbyte)(set.Count > 0 ? set[0].Source : ConfigSource.Default);
        answer.Documentation = request.IncludeDocumentation ? documentation : null;
        answer.Synonyms = !request.IncludeSynonyms
            ? []
            :
            [
                .. (@default is null ? set : [.. set, new SetConfig(defaultName ?? answer.Name, @default, ConfigSource.Default)]).Select(
                    one => new DescribeConfigsResponse.DescribeConfigsSynonym
                    {
                        Name = one.Name,
                        Value = one.Value,
                        Source = (sbyte)one.Source,
                    }
                ),
            ];
        return answer;
    }
}
