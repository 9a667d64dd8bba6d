//! The public paths of earlier versions of the server, the recorder and the program still exist.
//!
//! `tests/native/old_paths.rs` has those of the simulation, and lists the exceptions.
#![allow(deprecated, reason = "the deprecated names are what is tested")]

use shardscope_server::client::{SERIALS_EACH, id_of, last_serial};
use shardscope_sim::ClientId;

#[test]
fn sessions_keep_their_numbers() {
    assert_eq!((id_of(5), last_serial(5)), (ClientId(6), 5 * SERIALS_EACH));
}

#[allow(unused_imports, reason = "the build fails if a path is missing")]
mod server_paths {
    use shardscope_server::addresses::{Address, Addresses, HostPort, InvalidHostPort, NoAddress};
    use shardscope_server::admin::{
        AdminError, AdminRequest, AdminResponse, ClusterStatus, PendingRequest, RequestError,
        request, request_with_retry,
    };
    use shardscope_server::client::{
        Connected, ConnectedClient, OperateError, OperationError, SERIALS_EACH, add_client,
        allocate_session, another, client_id, connect, execute, id_of, last_serial, load,
        manual_load, operate, session,
    };
    use shardscope_server::cluster::{ClusterError, interrupted, run, stop_signal};
    use shardscope_server::command_line::{
        ClusterArgs, Command, Expected, ProcessArgs, main, run as _,
    };
    use shardscope_server::create::{ALL_KEYS, CreateError, create};
    use shardscope_server::frame::admin::{
        AdminError as _, AdminRequest as _, AdminResponse as _, ClusterStatus as _,
    };
    use shardscope_server::frame::watch::{ProcessStatus, SentTotals, WatchCursor, WatchUpdate};
    use shardscope_server::frame::{
        FRAME_BYTES_MAX, Frame, FrameError, HANDSHAKE_FRAME_BYTES_MAX, STRANGERS_BYTES_MAX,
        VERSION, codec,
    };
    use shardscope_server::host::{Door, Host, RuntimeHandle, stop_signal as _};
    use shardscope_server::node::{
        ELECTION_TIMEOUT_MS, Habits, Home, LONGEST_WAY, MESSAGE_DELAY_MAX, NodeConfig,
        ProcessConfig, ServeError, run as _,
    };
    use shardscope_server::placement::{PlacementConfig, run as _};
    use shardscope_server::processes::Processes;
    use shardscope_server::secret::{Secret, SecretError};
    use shardscope_server::slow_link::SlowLink;
    use shardscope_server::store::{DiskFailure, Failed, FlushDelay, Store, StoreError, Stored};
    use shardscope_server::watch::{
        Known, News, ProcessStatus as _, Standing, WatchCursor as _, WatchUpdate as _, watch,
    };
    use shardscope_server::wire::{
        CloseReason, Ended, PendingRequest as _, Sent, SentTotals as _, TcpWire, cut, cut_links,
        slow_disk,
    };
    use shardscope_server::wish::{
        AskError, Asked, Granted, Refused, Status, Wish, ask, ask_patiently,
    };
}

#[allow(unused_imports, reason = "the build fails if a path is missing")]
mod other_paths {
    use openraft_recorder::{
        ASLEEP, Ending, Gap, Kind, NEVER_ANSWERED, OpenRecord, Outcome, Record, RecordedBuilder,
        RecordedConnection, RecordedLog, RecordedMachine, RecordedNetwork, Recorder, Recording,
        Request, SIZE, STATES_PER_MEMBERS, State, TICK, Timestamp,
    };
    use shardscope::incident::{IncidentArgs, run};
    use shardscope::page::{PageFile, all, find, is_included};
    use shardscope::replay::{ReplayArgs, examples, main};
    use shardscope::replay_study::{LOCAL_PAGE, ReplayStudy};
    use shardscope::serve::{ServeArgs, run as _};
    use shardscope_incident::Incident;
}
