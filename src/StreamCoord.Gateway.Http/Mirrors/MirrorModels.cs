using StreamCoord.Api.Models;
using StreamCoord.Mirrors;

namespace StreamCoord.Gateway.Http.Mirrors;

/// <summary>Converts between the service's mirrors and the API's models. Pure.</summary>
internal static class MirrorModels
{
    public static MirrorSource? Of(MirrorConnection? connection) =>
        connection is { } source
            ? new(
                source.BootstrapServers ?? "",
                source.Tls ?? false,
                source.CaCertificate,
                source.Certificate,
                source.Key,
                source.SaslMechanism,
                source.User,
                source.Password
            )
            {
                Kerberos = KerberosOf(source),
                OAuth = OAuthOf(source),
            }
            : null;

    public static MirrorSettings SettingsOf(MirrorDefinition body) =>
        new(body.Topics, body.ExcludedTopics, body.Znodes, body.Groups, body.Acls, body.BytesPerSecond, body.Paused);

    public static MirrorCheckResult Of(MirrorForecast found) =>
        new(
            found.ClusterId,
            found.Topics,
            found.Partitions,
            found.Offsets,
            found.Bytes,
            found.Groups,
            found.Acls,
            found.Problems,
            found.LeftBehind
        )
        {
            Advice = found.Advice,
        };

    public static MirrorDetail Of(MirrorStatus mirror)
    {
        MirrorSettings set = mirror.Settings;
        bool isWritable =
            mirror.Topics.All(topic => topic.Step == MirrorStep.Promoted) && mirror.ZNodes?.Step is null or MirrorStep.Promoted;
        return new MirrorDetail(
            mirror.Name,
            mirror.Servers,
            NameOf(
                !mirror.IsPromoted ? MirrorStep.Copying
                : isWritable ? MirrorStep.Promoted
                : MirrorStep.Finishing
            ),
            new(
                null,
                set.Topics ?? [],
                set.ExcludedTopics ?? [],
                set.ZNodes ?? [],
                set.CopiesGroups ?? true,
                set.CopiesAcls ?? true,
                set.BytesPerSecond ?? 0,
                set.IsPaused ?? false
            ),
            [
                .. mirror.Topics.Select(topic => new MirrorTopic(
                    topic.Name,
                    NameOf(topic.Step),
                    topic.Partitions,
                    topic.Lag,
                    topic.PromotedAt
                )
                {
                    TopicId = topic.TopicId?.ToString(),
                }),
            ],
            [.. mirror.Groups.Select(group => new MirrorGroup(group.Name, group.HasMoved, group.IsActiveAtSource))],
            mirror.ZNodes is { } znodes ? new(NameOf(znodes.Step), znodes.Zxid, znodes.Lag) : null,
            mirror.Problems,
            mirror.Warnings
        );

        string NameOf(MirrorStep step) =>
            step switch
            {
                MirrorStep.Truncating => "resyncing",
                MirrorStep.Copying when set.IsPaused == true => "paused",
                MirrorStep.Copying => mirror.IsDisconnected ? "disconnected" : "copying",
                MirrorStep.Stopped => "stopped",
                MirrorStep.Promoted => "promoted",
                _ => "promoting",
            };
    }

    // Incomplete settings are passed on, so that they are refused instead of ignored.
    private static MirrorKerberos? KerberosOf(MirrorConnection source) =>
        (source.SaslKerberosKeytab ?? source.SaslKerberosPrincipal ?? source.SaslKerberosServiceName) is null
            ? null
            : new(source.SaslKerberosKeytab ?? "", source.SaslKerberosPrincipal, source.SaslKerberosServiceName);

    private static MirrorOAuth? OAuthOf(MirrorConnection source)
    {
        var settings = new MirrorOAuth(
            source.SaslOauthbearerTokenEndpointUrl ?? "",
            source.SaslOauthbearerClientId ?? "",
            source.SaslOauthbearerClientSecret ?? "",
            source.SaslOauthbearerScope,
            source.SaslOauthbearerExtensions,
            source.SaslOauthbearerCaCertificate
        );
        return settings == new MirrorOAuth("", "", "") ? null : settings;
    }
}
