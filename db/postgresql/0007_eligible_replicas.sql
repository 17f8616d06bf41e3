-- Eligible leader replicas (KIP-966) are those that left the in-sync set when it fell below min.insync.replicas. They are valid only while
-- eligible_version equals the row's version, so an older build invalidates them when it increments the version.
--
-- This script records a negative version, so older builds can still use the database. See src/StreamCoord.Grains/Node/Storage/Schema.cs.
--
-- Apply the scripts in numeric order: psql --set ON_ERROR_STOP=1 --file <this file> <database>

BEGIN;

ALTER TABLE partition_leadership ADD COLUMN eligible text NOT NULL DEFAULT '';
ALTER TABLE partition_leadership ADD COLUMN eligible_version bigint NOT NULL DEFAULT -1;

-- A request to rebuild the leadership table from the silos' data directories ("streamcoord cluster recover"). progress describes what the
-- recovery is waiting for, and outcome holds its result.
CREATE TABLE recovery
(
    id           integer     PRIMARY KEY CHECK (id = 1),
    requested_at timestamptz NOT NULL DEFAULT now(),
    without      text        NOT NULL,
    progress     text        NOT NULL DEFAULT '',
    outcome      text        NULL,
    identity     text        NULL
);

-- Each silo's report, as JSON. See src/StreamCoord.Grains/Node/Recovery/RecoveryReport.cs.
CREATE TABLE recovery_report
(
    node_id integer PRIMARY KEY,
    report  text    NOT NULL
);

INSERT INTO schema_version (version, name) VALUES (-7, 'eligible_replicas');

COMMIT;
